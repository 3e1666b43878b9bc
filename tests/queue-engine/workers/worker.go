// The queue engine's worker, in Go.
package main

import (
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const silence = 15 * time.Second

func serve() error {
	driver, err := net.DialTimeout("tcp", "engine:7000", silence)
	if err != nil {
		return err
	}
	defer driver.Close()
	// A failed write also fails the next read.
	fmt.Fprintln(driver, os.Getenv("EVENKEEL_EXECUTOR_ID"))
	for {
		var number int
		driver.SetReadDeadline(time.Now().Add(silence))
		if _, err := fmt.Fscanln(driver, &number); err != nil {
			return err
		}
		for factor := 1; factor <= 3; factor++ {
			time.Sleep(time.Second)
			fmt.Fprintln(driver, factor*number)
		}
		fmt.Fprintln(driver, "end")
	}
}

func main() {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	go func() {
		for {
			fmt.Fprintln(os.Stderr, "connecting again:", serve())
			time.Sleep(time.Second)
		}
	}()
	<-stop
	fmt.Println("stopping at SIGTERM")
}
