import { join } from "node:path";
import { z } from "zod";
import { runCommand } from "#platform/host/run-command.ts";
import type { Lab } from "./lab.ts";
import { boardNamespace } from "./lab-names.ts";
import { initOf } from "./namespace-processes.ts";

const program = join(import.meta.dirname, "pod-probe.py");

export interface PodQuestion {
  /** The name of a pod. */
  readonly from: string;
  /** An address. */
  readonly to: string;
  readonly port: number;
  readonly protocol: "tcp" | "udp" | "sctp";
}

const answersSchema = z.array(z.enum(["answer", "refusal", "silence"]));

/** The network namespaces of the pods on `board`, by the pod's name, as paths on this machine. */
export async function podNetworks(lab: Lab, board: string): Promise<Readonly<Record<string, string>>> {
  const listed = await lab.docker(board, "ps", "--quiet", "--filter", "label=bramble.io/container");
  const ids = listed.split("\n").filter(Boolean);
  if (ids.length === 0) return {};
  const format = '{{index .Config.Labels "bramble.io/pod-name"}} {{.State.Pid}}';
  const lines = (await lab.docker(board, "inspect", "--format", format, ...ids)).trim().split("\n");
  const init = initOf(boardNamespace(lab.record.name, board));
  return Object.fromEntries(
    lines.map((line) => {
      const [name = "", pid] = line.split(" ");
      return [name, `/proc/${init}/root/proc/${pid}/ns/net`];
    }),
  );
}

/** Asks everything at once. Every pod answers on `ports`, whatever runs in it. */
export async function probePods(
  networks: Readonly<Record<string, string>>,
  ports: readonly number[],
  questions: readonly PodQuestion[],
): Promise<z.infer<typeof answersSchema>> {
  const input = JSON.stringify({ networks, ports, questions });
  return answersSchema.parse(JSON.parse(await runCommand(["/usr/bin/python3", program], input)));
}
