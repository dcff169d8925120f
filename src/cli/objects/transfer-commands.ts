/** Registers `bramble port-forward` and `bramble cp`. */
import type { Command } from "commander";
import { UsageError } from "#lib/errors.ts";
import type { CliActions, CliContext, CopyRequest, PodPath } from "../cli-actions.ts";
import { type Flags, namespacedCommand, sessionOpener } from "./object-options.ts";
import { explainStoppedContainer } from "./stopped-container.ts";

export function addTransferCommands(program: Command, actions: CliActions, io: CliContext): void {
  namespacedCommand(program.command("port-forward").description("forward local ports to a pod, until Ctrl-C"))
    .argument("<pod>", "a pod, an application, or KIND/NAME of a workload or a Service")
    .argument("<ports...>", "PORT, LOCAL:PORT, or :PORT for any free local port; PORT may be a name")
    .option("--address <ips>", "local addresses to listen on; anybody who reaches them can reach the pod", "localhost")
    .action(async (word: string, ports: string[], flags: Flags & { readonly address: string }) => {
      const addresses = flags.address.split(",").map((address) => address.trim());
      // Node would listen on all addresses.
      if (addresses.includes("")) throw new UsageError("--address is empty: give an address of this machine");
      const { findForwardedPorts } = await import("./forwarded-ports.ts");
      const forwarded = await findForwardedPorts(await sessionOpener(actions, io)(flags), word, ports, flags);
      await io.interruptible((signal) => actions.forwardPorts(flags, { ...forwarded, addresses }, io, signal));
    });
  namespacedCommand(program.command("cp").description("copy a file or a folder to or from a pod whose image has tar"))
    .argument("<from>", "a local path, [NAMESPACE/]POD:PATH, or app/NAME:PATH")
    .argument("<to>", "the same; one of the two is in a pod")
    .option("-c, --container <name>", "the pod's container")
    .action(async (from: string, to: string, flags: Flags & Pick<PodPath, "container">) => {
      const request = parseCopyRequest(from, to);
      const named = { ...flags, ...request.remote };
      const copy = (remote: PodPath) =>
        actions.copyFiles(flags, { ...request, remote }, (line) => io.err(`Warning: ${line}\n`));
      const inApplication = async (error: unknown) => {
        const { findPodInstead } = await import("./application-pods.ts");
        return copy({ ...named, ...(await findPodInstead(error, request.remote, flags, sessionOpener(actions, io))) });
      };
      await copy(named).catch(inApplication).catch(explainStoppedContainer);
    });
}

function parseCopyRequest(from: string, to: string): CopyRequest {
  const source = parsePodPath(from);
  const target = parsePodPath(to);
  if (source === undefined && target !== undefined && from !== "")
    return { direction: "toPod", localPath: from, remote: target };
  if (source !== undefined && target === undefined && to !== "")
    return { direction: "fromPod", localPath: to, remote: source };
  throw new UsageError("give one local path and one in a pod, as in `bramble cp web-0:/data/notes.txt notes.txt`");
}

/** Returns undefined for a local path. One that has a colon begins with `/`, `./` or a drive. */
function parsePodPath(text: string): PodPath | undefined {
  const [, namespace, pod, path] = /^(?:([a-z\d-]+)\/)?([a-z\d][a-z\d.-]*):(.*)$/s.exec(text) ?? [];
  if (pod === undefined || path === undefined || (process.platform === "win32" && /^[a-z]:/.test(text)))
    return undefined;
  return { pod, path: path || ".", ...(namespace !== undefined && { namespace }) };
}
