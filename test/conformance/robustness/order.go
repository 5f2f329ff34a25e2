// The suite's checker searches for an order of the requests. The search is exponential in the
// number of writes that timed out, and can exceed its five minutes on a few hundred requests. The
// Raft log already holds the order of the writes, so this file derives the whole order from it and
// leaves the checker only that order to verify.
package robustness

import (
	"fmt"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
)

// call is one request of a client, and its place in the order once it has one.
type call struct {
	porcupine.Operation
	request  model.EtcdRequest
	response model.MaybeEtcdResponse
	placed   bool
	atNs     int64
}

func (c *call) failed() bool { return c.response.Error != "" }

// deadlineNs is the latest time at which the request can take effect. A write that failed may still
// be applied later.
func (c *call) deadlineNs() int64 {
	if c.failed() {
		return math.MaxInt64
	}
	return c.Return
}

type order struct {
	pending []*call // sorted by start time
	state   model.EtcdState
	nowNs   int64
}

// candidates returns the calls that may come next: those that started before any pending call
// returned.
func (o *order) candidates() []*call {
	firstReturnNs := int64(math.MaxInt64)
	for i, c := range o.pending {
		if c.Call >= firstReturnNs {
			return o.pending[:i]
		}
		firstReturnNs = min(firstReturnNs, c.deadlineNs())
	}
	return o.pending
}

// placeFirst appends the first candidate that is accepted to the order, and reports whether there
// was one.
func (o *order) placeFirst(accept func(*call) bool) bool {
	i := slices.IndexFunc(o.candidates(), accept)
	if i < 0 {
		return false
	}
	c := o.pending[i]
	o.pending = slices.Delete(o.pending, i, i+1)
	o.nowNs = max(o.nowNs+2, c.Call)
	c.placed, c.atNs = true, o.nowNs
	o.state, _ = o.state.Step(c.request)
	return true
}

func (o *order) explains(c *call) bool {
	if c.failed() {
		return false
	}
	_, expected := o.state.Step(c.request)
	return model.Match(expected, c.response)
}

func (o *order) placeReads() {
	for o.placeFirst(func(c *call) bool { return c.request.IsRead() && o.explains(c) }) {
	}
}

// placeWrite places the call that a log entry came from. A lease grant whose response was lost
// matches no call, and is skipped. The result is false for an entry that changed nothing and whose
// response was lost.
func (o *order) placeWrite(entry model.EtcdRequest) bool {
	sent := func(c *call) bool { return cmp.Equal(c.request, entry, cmpopts.EquateEmpty()) }
	if o.placeFirst(func(c *call) bool { return o.explains(c) && sent(c) }) {
		return true
	}
	if next, _ := o.state.Step(entry); next.Equal(o.state) {
		return false
	}
	o.placeFirst(func(c *call) bool { return c.failed() && sent(c) })
	return true
}

// orderByLog returns the reports with no two requests overlapping, or an error that names a request
// that does not fit the log. It also returns the log without the entries that nobody observed, from
// which the suite would infer times that contradict the order.
//
// It cannot hide a violation. It only narrows a request to a moment within its duration, and
// decides whether a failed write was applied, so an order that is valid for the result is also
// valid for the original.
func orderByLog(
	reports []report.ClientReport, log []model.EtcdRequest,
) ([]report.ClientReport, []model.EtcdRequest, error) {
	calls := make([][]*call, len(reports))
	var o order
	operations := []porcupine.Operation{}
	for i, client := range reports {
		for _, op := range client.KeyValue {
			c := &call{
				Operation: op,
				request:   op.Input.(model.EtcdRequest),
				response:  op.Output.(model.MaybeEtcdResponse),
			}
			if !c.failed() || !c.request.IsRead() {
				calls[i] = append(calls[i], c)
			}
		}
		operations = append(operations, client.KeyValue...)
	}
	for _, entry := range log {
		operations = append(operations, porcupine.Operation{Input: entry})
	}
	o.state = model.DeterministicModel(model.ModelKeys(operations)).Init().(model.EtcdState)
	o.pending = slices.SortedFunc(
		slices.Values(slices.Concat(calls...)),
		func(a, b *call) int { return int(a.Call - b.Call) },
	)

	var observed []model.EtcdRequest
	o.placeReads()
	for _, entry := range log {
		if o.placeWrite(entry) {
			observed = append(observed, entry)
		}
		o.placeReads()
	}
	ordered, err := narrowed(reports, calls)
	return ordered, observed, err
}

func narrowed(reports []report.ClientReport, calls [][]*call) ([]report.ClientReport, error) {
	var misfit *call
	result := slices.Clone(reports)
	for i := range result {
		result[i].KeyValue = nil
		for _, c := range calls[i] {
			if c.placed && c.atNs < c.deadlineNs() {
				op := c.Operation
				op.Call, op.Return = c.atNs, c.atNs+1
				if c.failed() {
					op.Output = model.MaybeEtcdResponse{Persisted: true}
				}
				result[i].KeyValue = append(result[i].KeyValue, op)
			} else if !c.failed() && (misfit == nil || c.Return < misfit.Return) {
				misfit = c
			}
		}
	}
	if misfit == nil {
		return result, nil
	}
	description := model.DeterministicModel(nil).
		DescribeOperation(misfit.request, misfit.response.EtcdResponse)
	return nil, fmt.Errorf("the Raft log does not explain %s (stream %d, %d to %d ns)",
		description, misfit.ClientId, misfit.Call, misfit.Return)
}
