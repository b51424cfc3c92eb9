package health

// SecretReadable is the code of an agent's warning that every account of its host can read its key or a password file.
const SecretReadable = "SECRET_READABLE"
