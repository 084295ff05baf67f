#!/bin/sh
. "$(dirname "$0")/helpers.sh"

# The server's own API for cluster variables stands in for a ledger.
ledger="http://localhost:${rest##*:}/v2/cluster-variables/global"
expense="{\"ledgerUrl\": \"$ledger\", \"expenseId\": \"expense$$\", \"amount\": 120}"
start "$expense"
expect --completed --variables "{\"booking\": \"expense$$\"}"

# The same name again gets an error status, which uses up the retries.
start "$expense"
expect --incident --active book
skep cancel instance "$instance"
curl -fsS -X DELETE "$ledger/expense$$"
