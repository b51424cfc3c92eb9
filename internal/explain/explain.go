// Package explain reads reasons and problems for the people who must act on them. Members use it for their
// answers, and the command line for its screens. Each file answers one question:
//
//   - subject.go: which nodes and services is a reason about?
//   - harm.go: which effect on users is the worst, and how does a status begin?
//   - waits.go: does time, a repair or the operator end a wait?
//   - shortage.go: why does a plan lack nodes, and what can the operator do?
//
// The package is pure. It reads codes and arguments, and never a text. It must not decide what is wrong.
package explain
