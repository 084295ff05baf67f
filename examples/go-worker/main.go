// Job worker for the "payment" task of the tutorial's checkout process.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/camunda/zeebe/clients/go/v8/pkg/entities"
	"github.com/camunda/zeebe/clients/go/v8/pkg/worker"
	"github.com/camunda/zeebe/clients/go/v8/pkg/zbc"
)

type order struct {
	ID       string  `json:"orderId"`
	Amount   float64 `json:"amount"`
	Currency string  `json:"currency"`
}

var errCardDeclined = errors.New("the amount exceeds the card's limit")

// charge simulates a payment provider. A real one takes the order id as idempotency key.
func charge(o order) (receipt string, err error) {
	fmt.Println("charging order", o.ID)
	time.Sleep(500 * time.Millisecond)
	if o.Currency != "EUR" && o.Currency != "USD" {
		return "", fmt.Errorf("unknown currency %s", o.Currency)
	}
	if o.Amount > 1000 {
		return "", errCardDeclined
	}
	return "R-" + o.ID, nil
}

func handlePayment(client worker.JobClient, job entities.Job) {
	var o order
	var receipt string
	err := job.GetVariablesAs(&o)
	if err == nil {
		receipt, err = charge(o)
	}

	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	switch {
	case err == nil:
		err = complete(ctx, client, job, receipt)
	case errors.Is(err, errCardDeclined):
		// A business outcome: the boundary event in the model catches it.
		_, err = client.NewThrowErrorCommand().JobKey(job.Key).
			ErrorCode("CARD_DECLINED").ErrorMessage(err.Error()).Send(ctx)
	default:
		// A technical failure costs one retry. With none left, Skep raises an incident.
		_, err = client.NewFailJobCommand().JobKey(job.Key).Retries(job.Retries - 1).
			RetryBackoff(time.Second).ErrorMessage(err.Error()).Send(ctx)
	}
	if err != nil {
		log.Printf("job %d runs again after its timeout: %v", job.Key, err)
	}
}

func complete(ctx context.Context, client worker.JobClient, job entities.Job, receipt string) error {
	command, err := client.NewCompleteJobCommand().JobKey(job.Key).
		VariablesFromMap(map[string]any{"receipt": receipt})
	if err != nil {
		return err
	}
	_, err = command.Send(ctx)
	return err
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	// The client reads its TLS and OAuth settings from ZEEBE_* variables, which override these.
	client, err := zbc.NewClient(&zbc.ClientConfig{
		GatewayAddress:         cmp.Or(os.Getenv("ZEEBE_ADDRESS"), "localhost:26500"),
		UsePlaintextConnection: true,
	})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	payments := client.NewJobWorker().JobType("payment").Handler(handlePayment).
		Timeout(time.Minute).Open()
	<-ctx.Done()
	// Graceful shutdown: stop polling and wait for the running handlers.
	payments.Close()
}
