package render

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"roster/internal/render/statsocket"
	v1 "roster/proto/roster/v1"
)

// steered returns two nodes, of which the first has a temporary weight of 34 instead of 77.
func steered() *v1.Traffic {
	traffic := inputOf(nodeOf(1, "", "imap:143"), nodeOf(2, "", "imap:143"))
	first := traffic.GetBackends()[0].GetServers()[0]
	first.Weight, first.LastingWeight = 34, 77
	return traffic
}

// lostMembers gives some answers, and then none.
type lostMembers struct {
	backendsOf
	answers []*v1.Traffic
}

func (m *lostMembers) Invoke(_ context.Context, _ string, _, reply any, _ ...grpc.CallOption) error {
	if len(m.answers) == 0 {
		return errors.New("no member answers")
	}
	reply.(*v1.GetBackendsResponse).Traffic, m.answers = m.answers[0], m.answers[1:]
	return nil
}

// watched is a file that a watch keeps current.
type watched struct {
	Renderer
	t *testing.T
	// changes counts the reloads.
	changes int
}

func newWatched(t *testing.T, format Format) *watched {
	path := filepath.Join(t.TempDir(), "lb.cfg")
	return &watched{t: t, Renderer: Renderer{Format: format, Options: allowing(Options{}), Path: path, Limit: context.WithCancel}}
}

// run runs a renderer for some time. The members are lost after their answers, which are 5 s apart.
func (w *watched) run(long time.Duration, answers ...*v1.Traffic) *watched {
	ctx, stop := context.WithTimeout(w.t.Context(), long)
	defer stop()
	w.Watch(ctx, &lostMembers{answers: answers}, func(file File, err error) {
		if err != nil && file.Fallback == nil {
			return
		} else if err != nil {
			file = *file.Fallback
		}
		done, err := Target{Path: w.Path}.Install(ctx, file.Text)
		if err != nil {
			w.t.Error(err)
		} else if done.Changed {
			w.changes++
		}
	})
	return w
}

func (w *watched) wants(part string, changes int) {
	w.t.Helper()
	if text, _ := os.ReadFile(w.Path); !strings.Contains(string(text), part) || w.changes != changes {
		w.t.Errorf("want %q after %d changes; after %d the file has:\n%s", part, changes, w.changes, text)
	}
}

func TestATemporaryWeightEndsWithoutMembers(t *testing.T) {
	own, err := Template("own", []byte("{{range .Backends}}{{range .Servers}}{{.Node}} weight {{.Weight}}\n{{end}}{{end}}"))
	if err != nil {
		t.Fatal(err)
	}
	for weight, formats := range map[string][]Format{"weight=": {Named("nginx")}, "weight ": {Named("haproxy"), own}} {
		for _, format := range formats {
			synctest.Test(t, func(t *testing.T) {
				newWatched(t, format).run(time.Minute, slices.Repeat([]*v1.Traffic{steered()}, 20)...).wants(weight+"34", 1)
				newWatched(t, format).run(time.Hour, steered()).wants(weight+"77", 2)

				restarts := newWatched(t, format)
				restarts.run(temporaryFor-time.Second, steered()).wants(weight+"34", 1)
				restarts.run(2*temporaryFor).wants(weight+"77", 2)
				restarts.run(time.Hour).wants(weight+"77", 2)
			})
		}
	}
}

func TestATemporaryWeightEndsIfNoNewFileCanBeRendered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refusesOne := func(in *v1.Traffic, o Options) (File, error) {
			if len(in.GetBackends()) == 0 {
				return File{}, ErrUnsafe
			}
			return Named("nginx")(in, o)
		}
		answers := append([]*v1.Traffic{steered()}, slices.Repeat([]*v1.Traffic{{}}, 20)...)
		newWatched(t, refusesOne).run(time.Minute, answers...).wants("weight=77", 2)
	})
}

func TestAnOldCopyReplacesNoNewerFile(t *testing.T) {
	for name, spoil := range map[string]func(w *watched, copied string) error{
		"another file": func(w *watched, _ string) error { return os.WriteFile(w.Path, []byte("newer weight=34"), 0o600) },
		"a cut copy":   func(_ *watched, copied string) error { return os.Truncate(copied, 70) },
		"a short copy": func(_ *watched, copied string) error { return os.Truncate(copied, 3) },
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWatched(t, Named("nginx")).run(time.Second, steered())
			if err := spoil(w, filepath.Join(filepath.Dir(w.Path), ".lb.cfg.weights")); err != nil {
				t.Fatal(name, err)
			}
			w.run(time.Hour).wants("weight=34", 1)
		})
	}
}

func TestTheCopyEndsWithTheTemporaryWeights(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		normal := withLastingWeights(steered())
		w := newWatched(t, Named("nginx")).run(time.Hour, steered(), normal, normal)
		if files, err := os.ReadDir(filepath.Dir(w.Path)); err != nil || len(files) != 1 {
			t.Error(files, err)
		}
		w.wants("weight=77", 2)
	})
}

func TestAFileThatIsRenderedOnceHasNoTemporaryWeight(t *testing.T) {
	file, err := newWatched(t, Named("nginx")).Render(t.Context(), backendsOf(steered))
	if err != nil || !strings.Contains(string(file.Text), "weight=77") {
		t.Errorf("%v\n%s", err, file.Text)
	}
}

func TestTheWeightOfALostAgentIsRestoredOnce(t *testing.T) {
	lost := func(weight, seconds int) []statsocket.Server {
		return slices.Repeat([]statsocket.Server{{AgentLost: true, Weight: weight}}, seconds)
	}
	answers := []statsocket.Server{{Weight: 34}}
	for name, c := range map[string]struct {
		// seen has the server in each second.
		seen  []statsocket.Server
		times int
	}{
		"lowered":             {lost(34, 60), 1},
		"the agent answers":   {slices.Repeat(answers, 60), 0},
		"the agent restarts":  {slices.Concat(lost(34, 10), answers, lost(34, 10)), 0},
		"it is lost twice":    {slices.Concat(lost(34, 20), answers, lost(34, 20)), 2},
		"it may be sick":      {lost(1, 60), 0},
		"it drains":           {lost(0, 60), 0},
		"it has not been low": {lost(77, 60), 0},
	} {
		var weights AgentWeights
		times := 0
		for i, server := range c.seen {
			times += len(weights.observe(File{lasting: map[route]int{{}: 77}}, []statsocket.Server{server}, time.Unix(int64(i), 0)))
		}
		if times != c.times {
			t.Errorf("%s: it is restored %d times", name, times)
		}
	}
}
