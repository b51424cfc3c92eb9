package guides

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// deferring has four mail nodes with deferred mail. The host store is also the receiver of that mail.
var deferring = guide{hosts: []string{"mail-1", "mail-2", "mail-3", "mail-4", "store"}, steps: []step{
	installPackage,
	{page: install, section: "1.", on: "store", then: func(s *site) {
		s.setUpForMaintenance("jq")
		s.patchWithDeferredMail()
	}},
}}

const deferredOnEach = 5

func (s *site) patchWithDeferredMail() {
	s.sh("store", `apt-get install --no-install-recommends postfix
		postconf mydestination=far.test smtpd_recipient_restrictions=defer smtpd_peername_lookup=no
		systemctl restart postfix@-`, "")
	var sent []string
	for _, node := range s.nodes {
		s.sh(node, "postconf 'relayhost=["+address("store")+"]'; systemctl reload postfix@-", "")
		for i := range deferredOnEach {
			subject := fmt.Sprintf("Subject: %s-%d", node, i)
			s.sh(node, "sendmail -f root@far.test root@far.test", subject+"\n\nhello\n") // a bounce reaches the same mailbox
			sent = append(sent, subject)
		}
	}
	s.eachQueueHas(deferredOnEach)

	began := time.Now()
	s.runJob(job{name: "a kernel", commands: s.recipe(maintenancePage, "--reboot -- ssh"), rebooted: s.nodes}, 2)
	s.t.Log("the maintenance took", time.Since(began))
	s.eachQueueHas(deferredOnEach)

	s.sh("store", "postconf smtpd_recipient_restrictions=; systemctl restart postfix@-", "")
	for _, node := range s.nodes {
		s.sh(node, "postqueue -f", "")
	}
	s.eachQueueHas(0)
	s.until("store", "postqueue -p", "queue is empty", 1)
	subjects := s.hosts["store"].Run("sh", "-c", "grep -h ^Subject: /var/mail/* | sort")
	if got := strings.Split(strings.TrimSpace(subjects), "\n"); !slices.Equal(got, sent) {
		s.t.Errorf("the receiver has %q, want %q", got, sent)
	}
}

func (s *site) eachQueueHas(messages int) {
	s.t.Helper()
	for _, node := range s.nodes {
		s.until(node, "postqueue -j", `"queue_id"`, messages)
		s.until(node, "postqueue -j", `"queue_name": "deferred"`, messages)
	}
}
