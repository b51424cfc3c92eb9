package status

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/whatif"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// nextUserTable does what the leader does at a tick.
func (s *site) nextUserTable() *v1.UserTable {
	state := s.Machine.State()
	fencing := whatif.Fencing{NeededForQuorum: func(*v1.Node) *v1.Reason { return nil }}
	if next := planner.Cluster(state, state.Effective(), time.Now()).Users().Next(fencing); next != nil {
		s.Must(fsm.Command(&storev1.PutUserTable{Table: next, ExpectedVersion: state.UserTable("main").GetVersion()}))
	}
	return s.Machine.State().UserTable("main")
}

func TestANewMachineDoesNotInheritUsersBeforeItsFirstReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "dovecot", dovecotHosts)
		s.shareUsers()
		s.lose("mail-2")
		s.RegisterAs("mail-2", "new", proto.CloneOf(s.Machine.State().Node("mail-2").GetClaims()))
		s.nextUserTable()
		s.reportAgain("mail-2", func(r *storev1.ReportNode) {
			r.Daemons[0].Users = &v1.UserReport{Store: "main", Ticket: "new", Address: "mail-2", Guard: &v1.UserGuard{Proven: true}}
		})
		for _, h := range s.nextUserTable().GetHosts() {
			if h.GetTicket() == "new" && len(h.GetOwned()) > 0 {
				t.Fatal("the new machine owns the groups of the old one")
			}
		}
		if cause := of(s.Machine.State()).GetFindings()[0].GetCause(); cause.GetCode() != reasons.OldUserHost {
			t.Errorf("the cause is %s", reasons.Key(cause))
		}
	})
}

func TestAReplacedNodeIsNotFencedByItsName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "dovecot", dovecotHosts)
		s.shareUsers()
		s.lose("mail-2")
		for range 2 { // the agent must answer the table in which the fence is due
			version := s.nextUserTable().GetVersion()
			s.reportAgain("mail-1", func(r *storev1.ReportNode) {
				users := r.Daemons[0].Users
				users.CanFence, users.Answers, users.Version = true, map[string]bool{"mail-2": false}, version
			})
		}
		if order := s.nextUserTable().GetFence(); order == nil || order.GetCancelled() {
			t.Fatalf("before the replacement, the fence is %v", order)
		}
		s.Must(fsm.Command(&storev1.ReplaceNode{Id: "mail-2"}))
		if !s.nextUserTable().GetFence().GetCancelled() {
			t.Error("the fence goes on")
		}
	})
}

// The host still serves the groups that it owns, and keeps the others from their next node.
func TestAHostThatFallsSilentWhileItsUsersMoveIsNamedOnce(t *testing.T) {
	for name, silence := range map[string]func(*site){
		"removed": func(s *site) { s.Remove("mail-2") },
		"down":    func(s *site) { s.lose("mail-2") },
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, "dovecot", dovecotHosts)
			s.shareUsers()
			table := proto.CloneOf(s.Machine.State().UserTable("main"))
			table.Version, table.Hosts[1].Owned = 2, usergroup.From(table.GetHosts()[1].GetOwned()).First(64).Bytes()
			s.Must(fsm.Command(&storev1.PutUserTable{Table: table, ExpectedVersion: 1}))
			silence(s)
			s.reportAgain("mail-1", func(r *storev1.ReportNode) { r.Daemons[0].Users.Answers = map[string]bool{"mail-2": true} })
			s.nextUserTable()
			var said []*v1.Reason
			for _, f := range of(s.Machine.State()).GetFindings() {
				said = slices.Concat(said, f.GetEffects(), f.GetActions(), []*v1.Reason{f.GetCause()})
			}
			for _, code := range []string{reasons.UsersOffline, reasons.UserHostSilent} {
				if len(slice.Filter(said, func(r *v1.Reason) bool { return r.GetCode() == code })) != 1 {
					t.Errorf("%s: want %s once in %q", name, code, reasons.Keys(said))
				}
			}
		})
	}
}
