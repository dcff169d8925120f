/** The nftables table of Services. For session affinity, the kernel itself adds each client's endpoint to a map. */
import { z } from "zod";
import { messageOf } from "#lib/errors.ts";
import type { GoneEndpoint, ServiceTable } from "#network/services/ports.ts";
import { isServiceChain, isServiceMap, serviceTableName } from "#network/services/table-shape.ts";
import type { RunCommand } from "../host/run-command.ts";
import { nftVersion } from "./check-rules.ts";
import { createElementTable } from "./element-table.ts";
import { listedObjects } from "./listed-objects.ts";
import { parseElements } from "./parse-elements.ts";
import { runIfTableExists } from "./unless-absent.ts";

const clientsMap = "clients";
const tableWords = serviceTableName.split(" ");
const nameSchema = z.object({ name: z.string() });

const isCompared = (map: string) => map !== clientsMap && isServiceMap(map);

function throwUnreadableMap(map: string): never {
  throw new Error(`nft lists the map ${map} in a format that bramble cannot read`);
}

export function createServiceTable(run: RunCommand): ServiceTable {
  // An unreadable element in one of these maps is an error, because it would never be removed.
  const table = createElementTable(run, serviceTableName, (map) => isCompared(map) && throwUnreadableMap(map));
  const runLines = async (lines: readonly string[]) => {
    if (lines.length > 0) await run(["nft", "-f", "-"], `${lines.join("\n")}\n`);
  };

  const releaseListed = async (endpoints: readonly GoneEndpoint[]) => {
    const gone = new Set(endpoints.map(endpointKey));
    const text = await runIfTableExists(run, serviceTableName, ["nft", "-j", "list", "map", ...tableWords, clientsMap]);
    const lines = Array.from(text === undefined ? [] : parseElements(text, throwUnreadableMap)).flatMap(
      ([id, data]) => {
        const [, client = "", , mark = ""] = id.split(" ");
        const [address = "", , port = ""] = data.split(" ");
        if (!gone.has(endpointKey({ mark, address, port }))) return [];
        const element = `element ${serviceTableName} ${clientsMap} { ${client} . ${mark}`;
        // Adds the element first, so that the deletion succeeds even if the element has expired meanwhile.
        return [`add ${element} : ${data} }`, `delete ${element} }`];
      },
    );
    await runLines(lines);
  };

  return {
    ...table,

    async read() {
      const elements = await table.read().catch(async (cause: unknown) => {
        const remedy = `upgrade bramble if it is older than ${await nftVersion(run)}`;
        throw new Error(`${messageOf(cause)}; ${remedy}`, { cause });
      });
      return elements && new Map(Array.from(elements).filter(([id]) => isCompared(id.slice(0, id.indexOf(" ")))));
    },

    async prune({ maps, chains }) {
      const text = await run(["nft", "-j", "--terse", "list", "table", ...tableWords]);
      const unused = (kind: string, kept: readonly { readonly name: string }[], isOwn: (name: string) => boolean) =>
        (listedObjects(text, kind) ?? [])
          .flatMap((listed) => nameSchema.safeParse(listed).data?.name ?? [])
          .filter((name) => isOwn(name) && !kept.some((each) => each.name === name))
          .map((name) => `${kind} ${serviceTableName} ${name}`);
      const unusedChains = unused("chain", chains, isServiceChain);
      const unusedMaps = [...unused("map", maps, isServiceMap), ...unused("set", maps, isServiceMap)];
      // Use two transactions, because older kernels count a rule's references until its removal is committed.
      await runLines(unusedChains.map((chain) => `flush ${chain}`));
      await runLines([...unusedMaps, ...unusedChains].map((each) => `delete ${each}`));
    },

    async releaseClients(endpoints) {
      // On failure, releases all clients: that is better than leaving some bound to a deleted pod.
      await releaseListed(endpoints).catch(() => runLines([`flush map ${serviceTableName} ${clientsMap}`]));
    },
  };
}

function endpointKey({ mark, address, port }: GoneEndpoint): string {
  return `${mark} ${address} ${port}`;
}
