/** Collects facts about a board, using only standard Linux programs. It changes nothing on the board. */
import { z } from "zod";
import { defaultDataDir } from "#cli/shared-options.ts";
import { UsageError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { nodeNamePattern } from "#protocol/join-exchange.ts";
import type { BoardFacts } from "./plan.ts";

/** A shell script that prints the board's facts, one `key=value` per line. */
export const factsScript = String.raw`
echo "kernel=$(uname -s)"
echo "machine=$(uname -m)"
echo "bits=$(getconf LONG_BIT)"
echo "hostName=$(uname -n)"
echo "memoryKibibytes=$(sed -n 's/^MemTotal: *\([0-9]*\).*/\1/p' /proc/meminfo)"
echo "dpkg=$(command -v dpkg)"
echo "bootId=$(cat /proc/sys/kernel/random/boot_id)"
echo "routeAddress=$(ip -4 route show default | sed -n '1s/.* src \([0-9.]*\).*/\1/p')"
echo "dataDir=$(sed -n 's/^dataDir: *//p' /etc/bramble/config.yaml)"
if [ -d /run/systemd/system ]; then echo systemd=yes; fi
if [ -e ${defaultDataDir}/identity.json ]; then
  echo "identity=$(tr -d '\n' <${defaultDataDir}/identity.json)"
  echo "ca=$(sed -n '/-----END/q; /-----/!p' ${defaultDataDir}/pki/ca.crt | base64 -d | sha256sum)"
fi`;

const name = z.string().regex(nodeNamePattern);
const identitySchema = z.object({ fleet: name, node: name, voterId: z.string().optional() });

/** Reads the output of `factsScript`. Throws `UsageError` if the board has an identity that cannot be read. */
export function parseBoardFacts(output: string): BoardFacts {
  const fact = (key: string) => new RegExp(`^${key}=(.+)$`, "m").exec(output)?.[1];
  const dataDir = fact("dataDir")
    ?.replace(/\s+#.*|["']/g, "")
    .trim();
  return {
    kernel: fact("kernel") ?? "an unknown system",
    machine: fact("machine") ?? "unknown",
    bits: Number(fact("bits") ?? 64),
    hostName: fact("hostName") ?? "",
    memoryBytes: Number(fact("memoryKibibytes") ?? Number.POSITIVE_INFINITY) * 1_024,
    hasDpkg: fact("dpkg") !== undefined,
    hasSystemd: fact("systemd") !== undefined,
    bootId: fact("bootId"),
    routeAddress: fact("routeAddress"),
    otherDataDir: dataDir === defaultDataDir ? undefined : dataDir,
    membership: parseMembership(fact("identity"), fact("ca")),
  };
}

function parseMembership(json: string | undefined, ca: string | undefined): BoardFacts["membership"] {
  if (ca === undefined) return undefined;
  const identity = jsonAs(identitySchema, json);
  if (identity === undefined)
    throw new UsageError(`its ${defaultDataDir}/identity.json is damaged: run \`sudo bramble doctor\` on it`);
  const { fleet, node, voterId } = identity;
  return { fleet, node, isVoter: voterId !== undefined, caSha256: ca.slice(0, 64) };
}
