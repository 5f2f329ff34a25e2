package robustness

import (
	"fmt"
	"math/rand"
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"

	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
)

var keys = []string{"a", "b", "z"}

func txn(operation model.EtcdOperation) model.EtcdRequest {
	return model.EtcdRequest{
		Type: model.Txn,
		Txn:  &model.TxnRequest{OperationsOnSuccess: []model.EtcdOperation{operation}},
	}
}

func randomRequest(random *rand.Rand, id int) model.EtcdRequest {
	key := keys[random.Intn(2)]
	put := txn(model.EtcdOperation{
		Type: model.PutOperation,
		Put:  model.PutOptions{Key: key, Value: model.ToValueOrHash(fmt.Sprint(id))},
	})
	switch random.Intn(5) {
	case 0:
		return put
	case 1:
		put.Txn.Conditions = []model.EtcdCondition{{Key: key}}
		return put
	case 2:
		return txn(model.EtcdOperation{
			Type:   model.DeleteOperation,
			Delete: model.DeleteOptions{Key: key},
		})
	case 3:
		return model.EtcdRequest{
			Type:    model.Compact,
			Compact: &model.CompactRequest{Revision: int64(id/8*random.Intn(2) + random.Intn(3))},
		}
	}
	return list
}

var list = model.EtcdRequest{
	Type:  model.Range,
	Range: &model.RangeRequest{RangeOptions: model.RangeOptions{Start: "a", End: "z"}},
}

// history is a linearizable run in which requests overlap, and a third of the writes time out. Half
// of those are applied anyway.
func history(
	random *rand.Rand, length int,
) (operations []porcupine.Operation, log []model.EtcdRequest) {
	state := model.DeterministicModel(keys).Init().(model.EtcdState)
	for id := range length {
		request, atNs := randomRequest(random, id), int64(id+10)*1000
		if id == 0 || id == length-1 {
			request = list
		}
		next, response := state.Step(request)
		op := porcupine.Operation{
			ClientId: id,
			Input:    request,
			Output:   response,
			Call:     atNs - 100 - random.Int63n(4000),
			Return:   atNs + 100 + random.Int63n(4000),
		}
		timedOut := !request.IsRead() && random.Intn(3) == 0
		if timedOut {
			op.Output, op.Return = model.MaybeEtcdResponse{Error: "context deadline exceeded"}, op.Call+50
		}
		if !request.IsRead() && (!timedOut || random.Intn(2) == 0) {
			state, log = next, append(log, request)
		}
		operations = append(operations, op)
	}
	return operations, log
}

func linearization(reports []report.ClientReport, log []model.EtcdRequest) validate.ResultStatus {
	return validate.ValidateAndReturnVisualize(
		zap.NewNop(), validate.Config{}, reports, log, time.Minute,
	).Linearization.Status
}

func TestLogOrderAcceptsLongHistories(t *testing.T) {
	for seed := range int64(100) {
		operations, log := history(rand.New(rand.NewSource(seed)), 150)
		ordered, log, err := orderByLog([]report.ClientReport{{KeyValue: operations}}, log)
		require.NoError(t, err, "seed %d", seed)
		require.Equal(t, validate.Success, linearization(ordered, log), "seed %d", seed)
	}
}

// The histories are short enough for the suite's checker to search them without the log.
func TestLogOrderHidesNoViolation(t *testing.T) {
	violations := 0
	for seed := range int64(1000) {
		random := rand.New(rand.NewSource(seed))
		operations, log := history(random, 12)
		victim := &operations[1+random.Intn(len(operations)-1)]
		switch shiftNs := 3000 + random.Int63n(2000); random.Intn(4) {
		case 0: // a stale read, or a write that took effect before it was sent
			victim.Call, victim.Return = victim.Call+2*shiftNs, victim.Return+2*shiftNs
		case 1: // a response that arrived before the request took effect
			victim.Call, victim.Return = victim.Call-shiftNs, victim.Call-shiftNs+50
		case 2: // a lost write
			if request := victim.Input.(model.EtcdRequest); !request.IsRead() {
				operations[len(operations)-1].Output = operations[0].Output
			}
		case 3: // a write that no client sent
			operations = slices.DeleteFunc(operations, func(op porcupine.Operation) bool {
				return op.ClientId == 5
			})
		}
		reports := []report.ClientReport{{KeyValue: operations}}
		if linearization(reports, nil) == validate.Failure {
			violations++
			_, _, err := orderByLog(reports, log)
			require.ErrorContains(t, err, "the Raft log does not explain", "seed %d", seed)
		}
	}
	require.Greater(t, violations, 200)
}

func TestLogOrderRejectsWriteAppliedTwice(t *testing.T) {
	put := txn(model.EtcdOperation{
		Type: model.PutOperation,
		Put:  model.PutOptions{Key: "a", Value: model.ToValueOrHash("1")},
	})
	once, _ := model.DeterministicModel(keys).Init().(model.EtcdState).Step(put)
	twice, _ := once.Step(put)
	_, read := twice.Step(list)
	_, _, err := orderByLog([]report.ClientReport{{KeyValue: []porcupine.Operation{
		{
			ClientId: 1,
			Input:    put,
			Output:   model.MaybeEtcdResponse{Error: "context deadline exceeded"},
			Call:     100,
			Return:   200,
		},
		{ClientId: 2, Input: list, Output: read, Call: 300, Return: 400},
	}}}, []model.EtcdRequest{put, put})
	require.ErrorContains(t, err, "the Raft log does not explain")
}
