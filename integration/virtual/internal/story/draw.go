package story

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// drawing is a story that is being drawn.
type drawing struct {
	Story
	rng *rand.Rand
	// on has the verbs that the seed switches on.
	on    []Verb
	shape shape
	// policy has the values that all topologies of the story share.
	policy policy
	// task is true if the hosts also have the service Task.
	task bool
}

func random(seed, stream uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, stream)) }

// Draw returns the story of a seed. The seed switches on a few verbs, so that some stories have
// long calm periods, and others have many faults of one kind.
func Draw(seed uint64) Story {
	aim := Aim(seed)
	d := &drawing{rng: random(seed, 2), on: aim[:]}
	for range d.rng.IntN(4) {
		d.on = append(d.on, pick(d, pairedVerbs()))
	}
	for range d.rng.IntN(4) { // planned work is much more frequent than faults
		d.on = append(d.on, pick(d, []Verb{Maintain, Maintain, Drain, Apply, Canary, Join, Load, Claim}))
	}
	d.task = random(seed, 3).IntN(5) == 0 && !d.has(MaxSchema)
	d.drawCluster(seed)
	together := d.seconds(30, 50)
	d.add(aim[0], together)
	d.add(aim[1], together+d.seconds(0, 3))
	for range 2 + d.rng.IntN(7) {
		d.add(pick(d, d.on), d.seconds(1, 75))
	}
	d.drawOutside()
	if d.Cluster.Users != "" && d.oneIn(3) {
		d.add(EditConfig, d.seconds(1, 75))
	}
	d.drawQueues()
	if !d.Cluster.Combined && d.Cluster.Users == "" && d.oneIn(4) {
		d.Cluster.Watchdog = pick(d, watchdogs)
	}
	if d.task {
		d.Cluster.Services = append(slices.Clone(d.Cluster.Services), Task)
	}
	d.drawSessions()
	slices.SortStableFunc(d.Steps, byTime)
	return d.Story
}

// drawOutside lets a verifier and a balancer watch some clusters. They need the newest schema.
func (d *drawing) drawOutside() {
	if d.has(MaxSchema) || !d.oneIn(3) {
		return
	}
	d.Cluster.Outside = true
	for range d.rng.IntN(3) {
		d.add(pick(d, outsideVerbs), d.seconds(1, 75))
	}
}

var watchdogs = []string{"now", "later"}

var queueChoices = []string{"wait", "keep", "move"}

// drawQueues chooses what each maintenance does with queues, and gives most of them deferred mail.
func (d *drawing) drawQueues() {
	if d.has(MaxSchema) || !slices.ContainsFunc(d.Cluster.Services, Queues) {
		return
	}
	for _, step := range d.Steps {
		if step.Verb != Maintain {
			continue
		}
		step.Options["queue"] = pick(d, queueChoices)
		if !d.oneIn(4) {
			deferred := Step{Verb: DeferMail, Targets: step.Targets, At: max(0, step.At-d.seconds(5, 15))}
			deferred.Options = Options{"for": d.seconds(20, 60).String(), "how": "greylist"}
			d.Steps = append(d.Steps, deferred)
		}
	}
}

func pick[T any](d *drawing, from []T) T { return from[d.rng.IntN(len(from))] }

func (d *drawing) oneIn(n int) bool { return d.rng.IntN(n) == 0 }

func (d *drawing) seconds(least, most int) time.Duration {
	return time.Duration(least+d.rng.IntN(most-least+1)) * time.Second
}

func (d *drawing) has(verbs ...Verb) bool {
	return slices.ContainsFunc(d.on, func(v Verb) bool { return slices.Contains(verbs, v) })
}

// add adds a step that takes effect at a time, and the steps that it needs.
func (d *drawing) add(verb Verb, at time.Duration) {
	at = max(at, 0)
	d.prepare(verb, at)
	k := kinds[verb]
	step := Step{Verb: verb, Targets: d.targets(verb), Options: Options{"for": d.seconds(10, 60).String()}}
	for _, key := range k.needs {
		step.Options[key] = d.value(key)
	}
	// Beside other faults, a stale zone or a wrong statement does harm, and an agent may never see a whole chain.
	onlyDefaultWay := slices.Contains([]Verb{HoldSecondary, ConfirmOff, Expire}, verb)
	if len(k.ways) > 0 && !onlyDefaultWay {
		step.Options["how"] = pick(d, k.ways)
	}
	if slices.Contains([]Verb{Crash, Apply, Canary, Rollback, RestartAgent, Restore, MaxSchema, MoveQueue, Maintain, Resume, Abort}, verb) {
		delete(step.Options, "for")
	}
	step.At = max(0, at-step.Options.Duration("after"))
	d.Steps = append(d.Steps, step)
}

// prepare adds the steps without which a step would have no effect.
func (d *drawing) prepare(verb Verb, at time.Duration) {
	switch verb {
	case FailWork, Vanish, Abort:
		d.add(Maintain, at-d.seconds(3, 15))
	case Resume:
		d.add(Vanish, at-d.seconds(14, 18))
	case Pause, Rollback:
		d.add(pick(d, []Verb{Apply, Canary}), at-d.seconds(1, 4))
	case BreakStarts, LoseResult:
		d.add(pick(d, []Verb{Apply, Apply, Drain}), at+d.seconds(1, 5))
	case Expire, FailSender:
		d.add(pick(d, []Verb{Apply, Drain, PowerOff}), at+d.seconds(8, 25))
	case Approve:
		d.add(pick(d, []Verb{Join, Load, PowerOff}), at-d.seconds(5, 15))
	}
}

func (d *drawing) targets(verb Verb) []string {
	k := kinds[verb]
	switch {
	case verb == Join:
		return []string{d.addHost(true)}
	case k.targets == members:
		return []string{pick(d, append([]string{Leader, Leader}, Members...))}
	case k.targets == topologies:
		return []string{d.addTopology(verb == Canary)}
	case k.targets == nothing:
		return nil
	}
	var ids []string
	for _, h := range d.Hosts {
		if !h.Late {
			ids = append(ids, h.ID)
		}
	}
	d.rng.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	return slices.Sorted(slices.Values(ids[:1+d.rng.IntN(min(len(ids), max(1, k.most)))]))
}

// value returns a value for an option.
func (d *drawing) value(key string) string {
	switch key {
	case "service":
		return pick(d, append([]string{"imap"}, d.Cluster.Services...))
	case "member":
		return pick(d, Members)
	case "by":
		return pick(d, []string{"-10m", "-40s", "40s", "10m"})
	case "total":
		return fmt.Sprint(Target * pick(d, []int{3, 4, mostScaled, mostScaled}))
	case "schema":
		return pick(d, []string{"0", "0", fmt.Sprint(heldSchema), fmt.Sprint(heldSchema)})
	case "max":
		return pick(d, []string{"1", "1", "2", "3"})
	case "bake":
		return d.seconds(1, 8).String()
	case "after":
		return d.seconds(3, 40).String()
	case "deadline":
		return d.seconds(20, 40).String()
	}
	return d.seconds(3, 15).String()
}
