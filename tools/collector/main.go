// Collector runs the OpenTelemetry Collector's OTLP receiver for tests, until its stdin ends. It listens for OTLP/HTTP on
// the address in its argument, prints "ready", and then each batch that the receiver accepted, as base64 protobuf.
//
// It is a module of its own, which keeps the Collector's dependencies out of Tenure's.
package main

import (
	"context"
	"encoding/base64"
	"io"
	"log"
	"os"

	"go.opentelemetry.io/collector/component/componenttest"
	"go.opentelemetry.io/collector/confmap"
	"go.opentelemetry.io/collector/consumer"
	"go.opentelemetry.io/collector/pdata/ptrace"
	"go.opentelemetry.io/collector/receiver/otlpreceiver"
	"go.opentelemetry.io/collector/receiver/receivertest"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: collector HOST:PORT")
	}
	if err := run(context.Background(), os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, addr string) error {
	out := log.New(os.Stdout, "", 0)
	factory := otlpreceiver.NewFactory()
	config := factory.CreateDefaultConfig()
	if err := confmap.NewFromStringMap(map[string]any{"protocols::http::endpoint": addr}).Unmarshal(config); err != nil {
		return err
	}
	printer, err := consumer.NewTraces(func(_ context.Context, traces ptrace.Traces) error {
		data, err := new(ptrace.ProtoMarshaler).MarshalTraces(traces)
		out.Print(base64.StdEncoding.EncodeToString(data))
		return err
	})
	if err != nil {
		return err
	}
	receiver, err := factory.CreateTraces(ctx, receivertest.NewNopSettings(factory.Type()), config, printer)
	if err != nil {
		return err
	}
	if err := receiver.Start(ctx, componenttest.NewNopHost()); err != nil {
		return err
	}
	out.Print("ready")
	_, _ = io.Copy(io.Discard, os.Stdin) // any end of stdin means stop
	return receiver.Shutdown(ctx)
}
