// SPDX-License-Identifier: Apache-2.0

// Command check runs in the pod with which `up` proves a new cluster: it
// resolves names, dials addresses and writes files, trying each until it works.
//
//	check dns:NAME tcp:HOST:PORT file:PATH ...
package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"time"
)

func try(kind, arg string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	switch kind {
	case "dns":
		_, err := net.DefaultResolver.LookupHost(ctx, arg)
		return err
	case "tcp":
		c, err := (&net.Dialer{}).DialContext(ctx, "tcp", arg)
		if err == nil {
			c.Close()
		}
		return err
	case "file":
		return os.WriteFile(arg, []byte("ok\n"), 0o644)
	}
	return fmt.Errorf("no such check: %q", kind)
}

func main() {
	end := time.Now().Add(90 * time.Second)
	for _, a := range os.Args[1:] {
		kind, arg, _ := strings.Cut(a, ":")
		for {
			err := try(kind, arg)
			if err == nil {
				fmt.Println("ok", a)
				break
			}
			if time.Now().After(end) {
				fmt.Println("failed", a, err)
				os.Exit(1)
			}
			time.Sleep(300 * time.Millisecond)
		}
	}
}
