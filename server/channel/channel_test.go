package channel

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestAFullChannelDropsAnOfferAndValuesEndWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		numbers := make(chan int, 2)
		for n := range 3 {
			Offer(numbers, n)
		}
		if got := slices.Collect(Values(ctx, numbers)); !slices.Equal(got, []int{0, 1}) {
			t.Errorf("got %v, want [0 1]", got)
		}
	})
}

func TestWaitTellsASignalFromTheEndOfTheContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	signal := make(chan struct{}, 1)
	Offer(signal, struct{}{})
	if !Wait(ctx, signal) {
		t.Error("the signal was missed")
	}
	if cancel(); Wait(ctx, signal) {
		t.Error("the end of the context counts as a signal")
	}
}
