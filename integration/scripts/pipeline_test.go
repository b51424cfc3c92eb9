package scripts

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
)

// These are the headings of the guide's jobs.
const (
	checkJob   = "Check"
	offlineJob = "Check without a cluster"
	planJob    = "Plan"
	applyJob   = "Apply and wait"
	driftJob   = "Notice drift"
)

// pipeline runs the jobs of the guide for pipelines, each with the least role.
type pipeline struct {
	*cluster.Cluster
	t     *testing.T
	nodes []cluster.Node
	// admin is a person with the first admin's certificate. Its folder has the secrets and the repository.
	admin *reader
	// path is the variable that finds roster.
	path string
	// first is the topology of the guide, with short times.
	first string
}

// checkout is the folder of one run of the pipeline.
type checkout struct {
	*pipeline
	dir string
	// allow is the consent that a person has given for this run.
	allow string
}

func TestThePipelineOfTheGuide(t *testing.T) {
	require.Long(t)
	require.ScriptTools(t)
	p := newPipeline(t)

	first := p.checkout(p.first)
	first.deploy()
	first.merge()
	first.expect(driftJob, 0)

	p.refuseFiles()
	p.applyAComment()
	p.failACanary()
	p.runTwoJobsAtOnce()
}

func newPipeline(t *testing.T) *pipeline {
	p := &pipeline{t: t, Cluster: cluster.New(t, cluster.Options{Members: 1, Validity: 90 * 24 * time.Hour})}
	for _, id := range []string{"mail-1", "mail-2", "mail-3"} {
		p.nodes = append(p.nodes, cluster.Builtin(t, id, "a", "a1", "imap", "jmap"))
	}
	p.StartAgents(stepBound, p.nodes...)

	bin := t.TempDir()
	must(t, os.Symlink(cluster.Binary(t), filepath.Join(bin, "roster")))
	p.path = "PATH=" + bin + ":" + os.Getenv("PATH")
	p.admin = &reader{
		t: t, dir: t.TempDir(), env: append(adminOf(p.Cluster), p.path),
		page: manual.Read(t, "../..", "docs/automate/pipelines.md"),
		own: strings.NewReplacer(
			"m1.example.org:7401,m2.example.org:7401,m3.example.org:7401", p.Members[0].Address,
			"--timeout 1h", "--timeout "+stepBound.String()),
	}
	p.first = strings.Replace(p.admin.page.Blocks[0].Text, "bake: 10m", "bake: 1s", 1) + "  drain_delay: 0s\n  down_after: 6s\n"
	p.admin.startShell(p.admin.block("Create two users", "sh") + "git init -q --bare -b main repository").wait().ok(t)
	return p
}

// checkout returns a clone of the repository with a new topology.
func (p *pipeline) checkout(topology string) *checkout {
	c := &checkout{pipeline: p, dir: p.t.TempDir()}
	p.admin.startShell("git clone -q repository " + c.dir).wait().ok(p.t)
	must(p.t, os.WriteFile(filepath.Join(c.dir, "mail.yaml"), []byte(topology), 0o600))
	return c
}

// merge saves the nodes, and makes the checkout the branch main.
func (c *checkout) merge() {
	c.expect("Save the nodes", 0)
	c.admin.startShell("cd " + c.dir + `
		git add mail.yaml nodes.json
		git -c user.name=test -c user.email=test@example.org commit -qm change
		git push -q origin HEAD:main`).wait().ok(c.t)
}

// start begins the job after a heading, with only the secret that the guide gives it.
func (c *checkout) start(heading string) *job {
	secret, commands := "ci-read", c.admin.block("Begin each job", "sh")
	switch heading {
	case applyJob:
		secret = "ci-deploy"
	case offlineJob:
		secret, commands = "none", ""
	}
	runner := &reader{t: c.t, dir: c.dir, env: []string{c.path, "SECRET=" + filepath.Join(c.admin.dir, secret)}}
	if c.allow != "" {
		runner.env = append(runner.env, "ALLOW="+c.allow)
	}
	return runner.startShell(commands + c.admin.block(heading, "sh"))
}

// expect runs a job, which must end with an exit code.
func (c *checkout) expect(heading string, code int) result {
	c.t.Helper()
	got := c.start(heading).wait()
	if got.code != code {
		c.t.Fatalf("%s: exit code %d, want %d\n%s%s", heading, got.code, code, got.stdout, got.stderr)
	}
	return got
}

func (c *checkout) deploy() {
	c.t.Helper()
	for _, heading := range []string{checkJob, planJob, applyJob} {
		c.expect(heading, 0)
	}
}

// expectAdvice checks the last line of the job that applies.
func (p *pipeline) expectAdvice(got result, advice string) {
	p.t.Helper()
	if !strings.HasSuffix(got.stdout, "next: "+advice+"\n") {
		p.t.Fatalf("the job does not advise %q: %+v", advice, got)
	}
}

func (p *pipeline) expectInForce(topology string) {
	p.t.Helper()
	if got := p.CLI("topology", "get").OK(p.t).Stdout; got != topology {
		p.t.Fatalf("the cluster has\n%s\nwant\n%s", got, topology)
	}
}

func (p *pipeline) refuseFiles() {
	misspelt := p.checkout(p.first + "pols: []\n")
	tooLarge := p.checkout(strings.Replace(p.first, "count: 2", "count: 9", 1))
	for _, heading := range []string{checkJob, offlineJob, planJob} {
		misspelt.expect(heading, 1)
		tooLarge.expect(heading, 1)
	}
	tooLarge.allow = "--allow-shortage"
	for _, heading := range []string{checkJob, offlineJob, planJob} {
		tooLarge.expect(heading, 0)
	}
	tooLarge.allow = ""
	p.expectAdvice(tooLarge.expect(applyJob, 1), "get consent for allow_shortage")
	p.expectInForce(p.first)
}

func (p *pipeline) applyAComment() {
	commented := "# A comment is not drift.\n" + p.first
	c := p.checkout(commented)
	c.expect(driftJob, 0)
	c.deploy()
	p.expectInForce(commented)
}

// failACanary adds a service whose port another program has on every node.
func (p *pipeline) failACanary() {
	for _, n := range p.nodes {
		other, err := net.Listen("tcp", fmt.Sprintf("%s:%d", loopback.Host, n.Services[1].Port))
		must(p.t, err)
		defer other.Close()
	}
	c := p.checkout(strings.Replace(p.first, "[imap]", "[imap, jmap]", 1))
	c.expect(checkJob, 0)
	c.expect(planJob, 0)
	p.expectAdvice(c.expect(applyJob, 5), "call an operator for ROLLOUT_PAUSED")
	c.expectCause("CANARY_NOT_WELL")

	c.expect(driftJob, 2)
	c.expect(planJob, 1)

	p.admin.startShell(p.admin.block("After a failed canary", "sh")).wait().ok(p.t)
	c.expect(driftJob, 2)
	p.checkout(p.first).expect(driftJob, 0)
}

// expectCause checks why the rollout of a failed job is paused.
func (c *checkout) expectCause(code string) {
	type reason struct {
		Code    string
		Details []reason
	}
	text, err := os.ReadFile(filepath.Join(c.dir, "error.json"))
	must(c.t, err)
	var failure reason
	must(c.t, json.Unmarshal(text, &failure))
	if paused := failure.Details[0]; len(paused.Details) == 0 || paused.Details[0].Code != code {
		c.t.Errorf("the error lacks %s: %s", code, text)
	}
}

func (p *pipeline) runTwoJobsAtOnce() {
	files := []string{strings.Replace(p.first, "count: 2", "count: 3", 1), strings.Replace(p.first, "name: mail\n", "name: other\n", 1)}
	runs := []*checkout{p.checkout(files[0]), p.checkout(files[1])}
	for _, c := range runs {
		c.expect(planJob, 0)
	}
	jobs := []*job{runs[0].start(applyJob), runs[1].start(applyJob)}
	results := []result{jobs[0].wait(), jobs[1].wait()}
	winner, loser := 0, 1
	if results[0].code != 0 {
		winner, loser = 1, 0
	}
	results[winner].ok(p.t)
	p.expectAdvice(results[loser], "plan again")
	p.expectInForce(files[winner])
	runs[winner].expect(driftJob, 0)
	runs[loser].expect(driftJob, 2)

	runs[loser].allow = "--allow-stop" // it may take the third node away again
	runs[loser].deploy()
	p.expectInForce(files[loser])
}
