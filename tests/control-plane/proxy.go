package main

import (
	"fmt"
	"net/http"

	"github.com/spf13/cobra"
)

// proxy-of URL prints the proxy that kubectl would use for URL in the current environment. It sends no request.
func init() {
	programs["proxy-of"] = func() *cobra.Command {
		return &cobra.Command{Use: "proxy-of URL", Args: cobra.ExactArgs(1), RunE: func(_ *cobra.Command, args []string) error {
			request, err := http.NewRequest(http.MethodGet, args[0], nil)
			if err != nil {
				return err
			}
			proxy, err := http.ProxyFromEnvironment(request)
			if proxy != nil {
				fmt.Println(proxy)
			}
			return err
		}}
	}
}
