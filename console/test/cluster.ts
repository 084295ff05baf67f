/** A cluster of three brokers on loopback, each with a replica of all three partitions. */
import { reservePorts } from "./ports.ts";
import { RestClient } from "./rest-client.ts";
import { ServerProcess } from "./server-process.ts";
import { until } from "./until.ts";

const SIZE = 3;

/** With the default of 500 ms, debug builds on a busy machine keep electing new leaders. */
const RAFT = ["--election-timeout=2s", "--heartbeat-interval=250ms"];

interface Topology {
  brokers: { partitions: { role: string }[] }[];
}

export class Cluster {
  /** A client of the first broker, which is the one that survives. */
  readonly client: RestClient;

  private constructor(private readonly brokers: readonly ServerProcess[]) {
    this.client = new RestClient(brokers[0]?.url ?? "");
  }

  static async start(): Promise<Cluster> {
    const ports = await reservePorts(2 * SIZE);
    const peers = ports.slice(SIZE).map((port, node) => `${node}=127.0.0.1:${port}`);
    const shape = ["--peers", peers.join(), `--partitions=${SIZE}`, `--replication-factor=${SIZE}`];
    const spawn = (port: number, node: number) =>
      ServerProcess.spawn([`--node-id=${node}`, ...shape, ...RAFT], { port });
    const cluster = new Cluster(await Promise.all(ports.slice(0, SIZE).map(spawn)));
    try {
      const isLed = async () => (await cluster.leaders()) === SIZE;
      await Promise.all(cluster.brokers.map((it) => it.ready(isLed)));
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  private async leaders(): Promise<number> {
    const { brokers } = await this.client.request<Topology>("GET", "/v2/topology");
    return brokers.flatMap((it) => it.partitions).filter((it) => it.role === "leader").length;
  }

  /** Kills two brokers, and waits until the survivor knows that no partition has a leader. */
  async loseQuorum(): Promise<void> {
    await Promise.all(this.brokers.slice(1).map((it) => it.kill()));
    await until("no partition has a leader", async () => (await this.leaders()) === 0);
  }

  async stop(): Promise<void> {
    await Promise.all(this.brokers.map((it) => it.kill()));
  }
}
