#!/bin/sh
with=approver.dmn
. "$(dirname "$0")/helpers.sh"

start '{"amount": 99}'
expect --completed --variables '{"approver": "nobody"}'

start '{"amount": 100}'
expect --completed --variables '{"approver": "manager"}'

# The model keeps the decision that was deployed with it, unless it binds to the latest.
variant 's/"manager"/"director"/' approver.dmn
start '{"amount": 100}'
expect --completed --variables '{"approver": "manager"}'
variant 's/ bindingType="deployment"//'
start '{"amount": 100}'
expect --completed --variables '{"approver": "director"}'

# A version tag selects its version, here one with two output columns, although there is a newer one.
variant 's|<decisionTable|<extensionElements><versionTag xmlns="http://camunda.org/schema/zeebe/1.0" value="v2" /></extensionElements>&|
  s|<output id.*|&<output id="days" name="days" />|
  s|<outputEntry>.*|&<outputEntry><text>7</text></outputEntry>|' approver.dmn
skep deploy approver.dmn
variant 's/bindingType="deployment"/bindingType="versionTag" versionTag="v2"/'
start '{"amount": 100}'
expect --completed --variables '{"approver": {"role": "manager", "days": 7}}'
