/** Counts the IP bytes at the ports of a lab's bridges, where a board neither sees the counters nor loses them with its power. */
import { z } from "zod";
import { runIn } from "./in-namespace.ts";
import { lanEnd, type Port } from "./link-shape.ts";

/** As the board or the site behind the port sees it. */
export interface PortBytes {
  readonly sent: number;
  readonly received: number;
}

const table = "bramble_bytes";
const listSchema = z.object({
  nftables: z.array(z.object({ counter: z.object({ name: z.string(), bytes: z.number() }).optional() })),
});

/** Call it once, with all ports. They need not exist yet. */
export async function countBytes(ports: readonly Port[]): Promise<void> {
  for (const [namespace, ownPorts] of Map.groupBy(ports, (port) => port.namespace)) {
    const names = ownPorts.map(({ name }) => name);
    const lines = [...renderCounters(names, "sent"), ...renderCounters(names, "received")];
    await runIn(namespace)(["nft", "-f", "-"], `table bridge ${table} {\n${lines.join("\n")}\n}\n`);
  }
}

function renderCounters(ports: readonly string[], direction: keyof PortBytes): string[] {
  const hook = direction === "sent" ? "prerouting" : "postrouting";
  const key = direction === "sent" ? "iifname" : "oifname";
  const entries = ports.flatMap((port) => [port, lanEnd(port)].map((end) => `"${end}" : "${port}_${direction}"`));
  return [
    ...ports.map((port) => `counter ${port}_${direction} {}`),
    `chain ${direction} {`,
    `type filter hook ${hook} priority 100`,
    `meta protocol ip counter name ${key} map { ${entries.join(", ")} }`,
    "}",
  ];
}

export async function readBytes({ namespace, name }: Port): Promise<PortBytes> {
  const read = await readCounters(namespace);
  return { sent: read(`${name}_sent`), received: read(`${name}_received`) };
}

/** The bytes of the namespace's counters at one moment, by name. The result throws for an unknown one. */
export async function readCounters(namespace: string): Promise<(name: string) => number> {
  const { nftables } = listSchema.parse(JSON.parse(await runIn(namespace)(["nft", "--json", "list", "counters"])));
  return (name) => {
    const bytes = nftables.find(({ counter }) => counter?.name === name)?.counter?.bytes;
    if (bytes === undefined) throw new Error(`${namespace} has no counter ${name}`);
    return bytes;
  };
}
