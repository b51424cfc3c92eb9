package fakestalwart

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"strconv"
	"sync"
	"time"
)

// subscriptions is the record with the push subscriptions of JMAP: by account, then by id.
const subscriptions = "subscriptions"

// pushTargets has the verified URLs that one process has loaded, by account. A reload changes none.
type pushTargets struct{ sync.Map }

// ownsShard reports whether an account is in the process's shard. With one shard, it is in every process's.
func (p *Process) ownsShard(account string) bool {
	total := p.config().pushShards
	id, _ := strconv.Atoi(account)
	shard, _ := strconv.Atoi(p.Env("STALWART_PUSH_SHARD"))
	return p.Env("STALWART_RECOVERY_MODE") == "" && (total <= 1 || id%total == max(shard, 1)-1)
}

// startPush loads the subscriptions of the process's shard, if its role has the task.
func (p *Process) startPush() {
	all, _ := load[objects](p.Store, subscriptions) // as in Stalwart, an error leaves the process silent
	for account := range all {
		if p.config().performs("pushNotifications") {
			p.loadSubscriptions(account)
		}
	}
}

// loadSubscriptions loads the verified subscriptions of an account in the process's shard, and
// returns the others.
func (p *Process) loadSubscriptions(account string) (unverified []object) {
	if !p.ownsShard(account) {
		return nil
	}
	all, _ := load[objects](p.Store, subscriptions)
	var urls []string
	for _, s := range all.list(account) {
		if s.text("verificationCode") == s.text("code") {
			urls = append(urls, s.text("url"))
		} else {
			unverified = append(unverified, s)
		}
	}
	p.push.Store(account, urls)
	return unverified
}

// subscriptionChanged handles the notice of a change. In 0.16, the role does not matter here.
func (p *Process) subscriptionChanged(account string) {
	if !p.is016 && !p.config().performs("pushNotifications") {
		return
	}
	for _, s := range p.loadSubscriptions(account) {
		p.post(s.text("url"), object{"@type": "PushVerification", "pushSubscriptionId": s.text("id"), "verificationCode": s.text("code")})
	}
}

// pushChange tells the subscribers of an account that it has new mail.
func (p *Process) pushChange(account string) {
	loaded, _ := p.push.Load(account)
	urls, _ := loaded.([]string)
	for _, url := range urls {
		p.post(url, object{"@type": "StateChange", "changed": object{account: object{"Email": rand.Text()}}})
	}
}

// post sends one push, without retries.
func (p *Process) post(url string, content object) {
	p.work.Go(func() {
		body, _ := json.Marshal(content) // it has only strings
		r, err := http.NewRequestWithContext(p.alive, http.MethodPost, url, bytes.NewReader(body))
		if err != nil {
			return
		}
		client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
		got, err := client.Do(r)
		if err != nil {
			p.log("WARN", "Push subscription error (push-subscription.error)", "url", url, "reason", err)
			return
		}
		got.Body.Close()
	})
}

// setSubscriptions answers PushSubscription/set.
func (p *Process) setSubscriptions(user account, a jmapArguments) (any, error) {
	created, updated := map[string]any{}, map[string]any{}
	err := edit(p.Store, subscriptions, func(all *objects) {
		for name, s := range a.Create {
			created[name] = object{"id": all.create(user.ID, object{"url": s.text("url"), "code": rand.Text()})}
		}
		for id, patch := range a.Update {
			if all.update(user.ID, id, patch) {
				updated[id] = nil
			}
		}
	})
	p.Store.publish("subscription " + user.ID)
	return map[string]any{"created": created, "updated": updated}, err
}
