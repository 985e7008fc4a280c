// SPDX-License-Identifier: Apache-2.0

// Command stub is an external scaler for KEDA that says what a test wants: it
// serves gRPC on port 6000, and `PUT /3` to port 8080 makes three the number of
// pods that are needed. Zero is not active.
package main

import (
	"context"
	"log"
	"net"
	"net/http"
	"strconv"
	"sync"

	pb "github.com/kedacore/keda/v2/pkg/scalers/externalscaler"
	"google.golang.org/grpc"
)

type scaler struct {
	pb.UnimplementedExternalScalerServer
	mu      sync.Mutex
	wanted  int64
	changed chan struct{} // closed and replaced when wanted changes
}

func (s *scaler) get() (int64, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.wanted, s.changed
}

func (s *scaler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n, err := strconv.ParseInt(r.URL.Path[1:], 10, 32)
	if err != nil || n < 0 || r.Method != http.MethodPut {
		http.Error(w, "PUT /NUMBER", http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wanted = n
	close(s.changed)
	s.changed = make(chan struct{})
}

func (s *scaler) IsActive(context.Context, *pb.ScaledObjectRef) (*pb.IsActiveResponse, error) {
	n, _ := s.get()
	return &pb.IsActiveResponse{Result: n > 0}, nil
}

func (s *scaler) StreamIsActive(_ *pb.ScaledObjectRef, stream grpc.ServerStreamingServer[pb.IsActiveResponse]) error {
	for {
		n, changed := s.get()
		if err := stream.Send(&pb.IsActiveResponse{Result: n > 0}); err != nil {
			return err
		}
		select {
		case <-changed:
		case <-stream.Context().Done():
			return nil
		}
	}
}

func (s *scaler) GetMetricSpec(context.Context, *pb.ScaledObjectRef) (*pb.GetMetricSpecResponse, error) {
	return &pb.GetMetricSpecResponse{MetricSpecs: []*pb.MetricSpec{{MetricName: "wanted", TargetSizeFloat: 1}}}, nil
}

func (s *scaler) GetMetrics(context.Context, *pb.GetMetricsRequest) (*pb.GetMetricsResponse, error) {
	n, _ := s.get()
	return &pb.GetMetricsResponse{MetricValues: []*pb.MetricValue{{MetricName: "wanted", MetricValueFloat: float64(n)}}}, nil
}

func main() {
	s := &scaler{changed: make(chan struct{})}
	l, err := net.Listen("tcp", ":6000")
	if err != nil {
		log.Fatal(err)
	}
	g := grpc.NewServer()
	pb.RegisterExternalScalerServer(g, s)
	go func() { log.Fatal(g.Serve(l)) }()
	log.Fatal(http.ListenAndServe(":8080", s))
}
