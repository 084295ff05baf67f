// What was done is found by the next request, without polling. SKEP_COMPAT_GATEWAYS has the REST addresses of several
// gateways, with commas: what one has created the next one finds; SKEP_COMPAT_SEARCHES says how often.
import { randomUUID } from 'node:crypto'
import { connectCluster } from './adapters.mjs'
import { isTrue } from './checks.mjs'

export const SEARCHES = Number(process.env.SKEP_COMPAT_SEARCHES ?? 300)

const gateways = (process.env.SKEP_COMPAT_GATEWAYS ?? process.env.SKEP_REST_ADDRESS).split(',')

export async function createdIsFound() {
  const clients = gateways.map((address) => connectCluster(address))
  const client = (turn) => clients[turn % clients.length]
  const missed = []
  for (let count = 0; count < SEARCHES; count++) {
    const order = randomUUID()
    const variables = { jobType: 'unused', order }
    const { processInstanceKey } = await client(count).createProcessInstance({ processDefinitionId: 'compat-task', variables })
    const filter = { variables: [{ name: 'order', value: JSON.stringify(order) }] }
    const { items } = await client(count + 1).searchProcessInstances({ filter }, { consistency: { waitUpToMs: 0 } })
    const keys = items.map((item) => item.processInstanceKey)
    if (keys.length !== 1 || keys[0] !== processInstanceKey) missed.push(`${processInstanceKey} as [${keys}]`)
  }
  isTrue(missed.length === 0, `${missed.length} were not found: ${missed}`)
}
