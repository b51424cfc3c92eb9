package config

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"roster/agent/secrets"
	"roster/internal/diagnosis/redact"
	filev1 "roster/proto/roster/file/v1"
)

// Secrets returns a keeper with the secrets in a config, and in the files that it names.
func Secrets(c Config) *secrets.Keeper {
	names, addresses := []string{c.Node}, []string(nil)
	for _, d := range c.Daemons {
		names, addresses = append(names, NameOf(d)), append(addresses, redact.NamesWithAddresses(d)...)
		for _, s := range d.GetServices() {
			names = append(names, s.GetName())
		}
	}
	k := secrets.New(names, addresses)
	k.Add(slices.Concat(secrets.InCommand(c.Fence), secrets.InCommand(c.Peers.FenceTest), secrets.InSettings(secrets.Read(c.TLS.Key))))
	for _, d := range c.Daemons {
		k.Add(variableSecrets(d))
		for _, argv := range allCommands(d) {
			k.Add(secrets.InCommand(argv))
		}
		watchSecretFiles(k, d)
	}
	return k
}

// WithoutSecretValues returns a daemon's config without the secrets in its variables and commands. A
// keeper alone would leave those that are plain words, which a sentence may have for another reason.
func WithoutSecretValues(d *filev1.DaemonConfig) *filev1.DaemonConfig {
	own := variableSecrets(d)
	for _, argv := range allCommands(d) {
		own = append(own, secrets.InCommand(argv)...)
	}
	own = slices.DeleteFunc(own, func(secret string) bool { return secret == "" })
	slices.SortFunc(own, func(a, b string) int { return len(b) - len(a) }) // one may contain another
	var pairs []string
	for _, secret := range own {
		pairs = append(pairs, secret, redact.Removed)
	}
	remover := strings.NewReplacer(pairs...)
	return redact.Strings(d, func(_, text string) string { return remover.Replace(text) })
}

func variableSecrets(d *filev1.DaemonConfig) (all []string) {
	for _, env := range []map[string]string{d.GetProcess().GetEnv(), d.GetExec().GetEnv(), d.GetStalwart().GetEnv()} {
		for name, value := range env {
			all = append(all, secrets.InOwnVariable(name, value)...)
		}
	}
	for _, name := range d.GetExec().GetPassEnv() {
		all = append(all, secrets.InOwnVariable(name, os.Getenv(name))...)
	}
	if len(d.GetCheck().GetCommand()) > 0 { // it inherits all variables
		for _, variable := range os.Environ() {
			name, value, _ := strings.Cut(variable, "=")
			all = append(all, secrets.InVariable(name, value)...)
		}
	}
	return all
}

func allCommands(d *filev1.DaemonConfig) [][]string {
	all := slices.Collect(maps.Values(Commands(d)))
	all = append(all, d.GetCheck().GetCommand(), d.GetVersion(), d.GetReload(), d.GetFlushQueue(), d.GetListQueue(), d.GetMoveQueue())
	for _, command := range d.GetProcess().GetPrepare() {
		all = append(all, command.GetArgv())
	}
	for _, s := range d.GetServices() {
		for _, m := range s.GetMetrics() {
			all = append(all, m.GetCommand())
		}
	}
	return all
}

func watchSecretFiles(k *secrets.Keeper, d *filev1.DaemonConfig) {
	for _, path := range []string{d.GetCheck().GetPasswordFile(), softwareOf(d).passwordFile} {
		if path != "" {
			k.Watch(func(context.Context) []string { return secrets.InPasswordFile(path) })
		}
	}
	patterns := append([]string{d.GetStalwart().GetConfig(), d.GetKeyFile(), d.GetCertificateFile()}, d.GetConfigFiles()...)
	if patterns = slices.DeleteFunc(patterns, func(pattern string) bool { return pattern == "" }); len(patterns) == 0 {
		return
	}
	k.Watch(func(context.Context) (all []string) {
		for _, pattern := range patterns {
			paths, _ := filepath.Glob(pattern) // the config is valid
			for _, path := range paths {
				all = append(all, secrets.InSettings(secrets.Read(path))...)
			}
		}
		return all
	})
}
