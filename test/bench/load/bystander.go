package main

import (
	"context"
	"time"
)

const bystanderPause = 20 * time.Millisecond

// measureWithBystander measures `work`, while another connection reads one small key.
// extra.bystanderMs is the slowest of those reads.
func measureWithBystander(env *environment, operations int, work func() error) (result, error) {
	bystander, err := env.target.dial()
	if err != nil {
		return result{}, err
	}
	defer bystander.Close()
	read := func() error {
		_, err := bystander.Get(context.Background(), "bystander")
		return err
	}
	if err := read(); err != nil {
		return result{}, err
	}
	if err := env.ready(); err != nil {
		return result{}, err
	}

	began := time.Now()
	var took time.Duration
	finished := make(chan error, 1)
	go func() {
		err := work()
		took = time.Since(began)
		finished <- err
	}()
	var slowest time.Duration
	for {
		sent := time.Now()
		if err := read(); err != nil {
			return result{}, err
		}
		slowest = max(slowest, time.Since(sent))
		select {
		case err := <-finished:
			return result{
				Operations:     operations,
				Seconds:        took.Seconds(),
				GeneratorCPUUs: env.generatorCPUUs(),
				Extra:          map[string]float64{"actionMs": toMs(took), "bystanderMs": toMs(slowest)},
			}, err
		case <-time.After(bystanderPause):
		}
	}
}

// concurrently calls `call` for 0 to total-1, from this many clients at a time.
func concurrently(total, clients int, call func(i int) error) error {
	work := make([]func(int) error, clients)
	for n := range work {
		work[n] = call
	}
	_, err := workAll(work, total)
	return err
}
