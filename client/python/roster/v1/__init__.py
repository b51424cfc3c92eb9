"""The messages and stubs of the API. `make generate` makes them from proto/roster/v1."""
