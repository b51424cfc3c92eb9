// Package fakemember is a simulated member for tests of the commands. It serves
// the public API on loopback, with the answers that a test sets. It decides
// nothing. A Member may be changed while it serves.
package fakemember
