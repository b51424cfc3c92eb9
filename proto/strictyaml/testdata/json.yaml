{
	"name": "example-mail",
	"pools": [
		{
			"name": "imap",
			"services": [
				"imap"
			],
			"count": 2.0,
			"spread": [
				"region",
				"zone"
			],
			"where": {
				"rack": [
					"a",
					"no",
					"010"
				]
			}
		},
		{
			"name": "jmap",
			"services": [
				"jmap"
			],
			"count": 3,
			"weight": null,
			"spread": [
				"region",
				"zone"
			],
			"where": {
				"rack": [
					"a",
					"no",
					"010"
				]
			}
		}
	],
	"policy": null,
	"dns": {
		"zone": "mail.example.net",
		"records": [
			{
				"name": "spf",
				"type": "TXT",
				"value": "v=spf1 ip4:192.0.2.1 ip4:192.0.2.2 ip4:192.0.2.3 ip4:192.0.2.4 ip4:192.0.2.5 ip4:192.0.2.6 ip4:192.0.2.7 ip4:192.0.2.8 ip4:192.0.2.9 ip4:192.0.2.10 ip4:192.0.2.11 -all"
			}
		]
	}
}
