// The document operations, by the name of each client that has them.
import { createReadStream, readFileSync } from 'node:fs'
import { connectCluster, connectRest } from './adapters.mjs'
import { equal } from './checks.mjs'

const path = `${process.env.SKEP_COMPAT_MODELS}/task.bpmn`
const content = readFileSync(path, 'utf8')
const metadata = { fileName: 'Grüße.txt', contentType: 'text/plain' }

async function rest() {
  const client = connectRest()
  const single = await client.uploadDocument({ file: createReadStream(path), metadata })
  equal(metadata.fileName, single.metadata.fileName)
  const batch = await client.uploadDocuments({ files: [createReadStream(path), createReadStream(path)] })
  equal(2, batch.createdDocuments.length)
  // This client cannot create links: it posts to `/link`, where the contract has `/links`.
  for (const reference of [single, ...batch.createdDocuments]) {
    equal(content, String(await client.downloadDocument(reference)))
    await client.deleteDocument(reference)
  }
}

async function cluster() {
  // The client's request schema declares a file as a string, so it would reject its own upload.
  const client = connectCluster(process.env.SKEP_REST_ADDRESS, 'none')
  const file = new File([content], 'upload', { type: 'text/plain' })
  const single = await client.createDocument({ file, metadata })
  equal(metadata.fileName, single.metadata.fileName)
  const batch = await client.createDocuments({ files: [file, file], metadataList: [metadata, metadata] })
  equal(2, batch.createdDocuments.length)
  for (const { documentId, contentHash } of [single, ...batch.createdDocuments]) {
    equal(content, await client.getDocument({ documentId, contentHash }))
    const { url } = await client.createDocumentLink({ documentId, contentHash })
    equal(content, await (await fetch(url)).text())
    await client.deleteDocument({ documentId })
    equal(404, (await fetch(url)).status)
  }
}

export const documents = { rest, cluster }
