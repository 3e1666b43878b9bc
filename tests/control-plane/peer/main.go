// Command peer creates pods as fast as client-go can: over HTTP/2, with protobuf, and without a
// client-side rate limit. It is the baseline of the ramp benchmark.
//
// Like a controller, it watches the pods that it creates. It runs until it is killed.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"os"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/clientcmd"
)

func main() {
	kubeconfig := flag.String("kubeconfig", "", "path of the kubeconfig")
	namespace := flag.String("namespace", "", "namespace of the pods")
	file := flag.String("pods", "", "path of a JSON array of the pods to create")
	selector := flag.String("selector", "", "label selector that matches the pods")
	workers := flag.Int("in-flight", 128, "number of concurrent creates")
	flag.Parse()

	text, err := os.ReadFile(*file)
	check(err)
	var pods []corev1.Pod
	check(json.Unmarshal(text, &pods))

	config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
	check(err)
	config.ContentType = runtime.ContentTypeProtobuf
	config.QPS = -1
	client, err := coreclient.NewForConfig(config)
	check(err)
	api := client.Pods(*namespace)

	ctx := context.Background()
	options := metav1.ListOptions{LabelSelector: *selector}
	existing, err := api.List(ctx, options)
	check(err)
	options.ResourceVersion = existing.ResourceVersion

	queue := make(chan *corev1.Pod)
	for range *workers {
		go createFrom(ctx, api, queue)
	}
	go func() {
		for i := range pods {
			queue <- &pods[i]
		}
	}()
	watchForever(ctx, api, options)
}

func createFrom(ctx context.Context, api coreclient.PodInterface, queue <-chan *corev1.Pod) {
	for pod := range queue {
		_, err := api.Create(ctx, pod, metav1.CreateOptions{})
		check(err)
	}
}

// watchForever decodes and discards events. It resumes when the server closes a slow watch.
func watchForever(ctx context.Context, api coreclient.PodInterface, options metav1.ListOptions) {
	for {
		watch, err := api.Watch(ctx, options)
		check(err)
		for event := range watch.ResultChan() {
			if pod, ok := event.Object.(*corev1.Pod); ok {
				options.ResourceVersion = pod.ResourceVersion
			}
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
