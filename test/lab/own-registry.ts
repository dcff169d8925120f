/** A lab's own registry: Debian's docker-registry at the gateway's address, without a password, for as long as the lab is up. */
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { RunCommand } from "#platform/host/run-command.ts";
import { startDockerRegistry } from "#test/support/docker-registry.ts";
import { enterNamespace } from "./in-namespace.ts";
import { boardAddress, gatewayNumber, labDirectory, lanNamespace } from "./lab-names.ts";
import type { LabRecord } from "./lab-record.ts";
import { addVisitor } from "./lan.ts";

export const ownRegistryHost = "registry.lab";
/** Also sites that allow only this port reach it. */
const port = 443;

const directoryOf = (lab: LabRecord) => join(labDirectory(lab.name), "registry");

/** It ends with the other processes of the LAN's namespace. */
export async function startOwnRegistry(lab: LabRecord): Promise<void> {
  await addVisitor(lab);
  mkdirSync(directoryOf(lab));
  await startDockerRegistry({
    address: boardAddress(lab.subnet, gatewayNumber),
    port,
    prefix: enterNamespace(lanNamespace(lab.name)),
    dnsName: ownRegistryHost,
    needsNoPassword: true,
    lastsIn: directoryOf(lab),
  });
}

/** Gives a board that has just got power the registry's name and CA. Nothing happens in a lab without that registry. */
export async function introduceOwnRegistry(lab: LabRecord, run: RunCommand): Promise<void> {
  const ca = join(directoryOf(lab), "ca.crt");
  if (!existsSync(ca)) return;
  const certificates = `/etc/docker/certs.d/${ownRegistryHost}`;
  const name = `echo ${boardAddress(lab.subnet, gatewayNumber)} ${ownRegistryHost} >>/etc/hosts`;
  await run(["sh", "-ec", `${name}; mkdir -p ${certificates}; cat >${certificates}/ca.crt`], readFileSync(ca, "utf8"));
}
