const assert = require("node:assert/strict");
const { Camunda8 } = require("@camunda8/sdk");
const { Skep } = require("skep-bpmn");

Skep.start().then(async (skep) => {
  const sdk = new Camunda8(skep.clientConfig);
  const grpc = sdk.getZeebeGrpcApiClient();
  const topologies = [
    await sdk.getCamundaRestClient().getTopology(),
    await sdk.getOrchestrationClusterApiClient().getTopology(),
    await grpc.topology(),
  ];
  for (const { brokers } of topologies) assert.equal(brokers.length, 1);
  await grpc.close();
  console.log(`${topologies.length} clients connected`);
});
