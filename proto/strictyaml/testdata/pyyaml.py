"""Writes the topologies beside it, as scripts do with PyYAML. All of them mean the same."""
import json
import pathlib

import yaml

spread = ["region", "zone"]
where = {"rack": ["a", "no", "010"]}
spf = "v=spf1 " + " ".join(f"ip4:192.0.2.{n}" for n in range(1, 12)) + " -all"
topology = {
    "name": "example-mail",
    "pools": [
        {"name": "imap", "services": ["imap"], "count": 4 / 2, "spread": spread, "where": where},
        {"name": "jmap", "services": ["jmap"], "count": 3, "weight": None, "spread": spread, "where": where},
    ],
    "policy": None,
    "dns": {"zone": "mail.example.net", "records": [{"name": "spf", "type": "TXT", "value": spf}]},
}

here = pathlib.Path(__file__).parent
(here / "block.yaml").write_text(yaml.safe_dump(topology))
(here / "flow.yaml").write_text(yaml.safe_dump(topology, default_flow_style=True, width=40))
(here / "marked.yaml").write_text(yaml.safe_dump(topology, explicit_start=True, explicit_end=True, version=(1, 1), indent=4))
(here / "json.yaml").write_text(json.dumps(topology, indent="\t") + "\n")
