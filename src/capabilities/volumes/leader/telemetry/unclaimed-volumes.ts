/** Retained volumes whose claims were deleted: they use space until an administrator removes them. Pure. */
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { boardLabel } from "#api/volume-names.ts";
import { ownValue } from "#lib/own-value.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import { volumeReportOf } from "../../contract/volume-report.ts";

export function findUnclaimedVolumeTrouble(
  { metadata, spec, status }: PersistentVolume,
  nodes: readonly Node[],
): Trouble | undefined {
  if (status.phase !== "Released" || metadata.deletionTimestamp !== undefined) return undefined;
  // Volumes with other policies are reclaimed automatically.
  if (spec.persistentVolumeReclaimPolicy !== "Retain") return undefined;
  const { name, labels } = metadata;
  const node = ownValue(labels, boardLabel);
  const about = { severity: "warning", kind: "PersistentVolume", name, ...(node !== undefined && { node }) } as const;
  const absence = node === undefined ? undefined : describeAbsence(name, node, nodes);
  if (absence !== undefined)
    return { ...about, ...absence, title: `The fleet no longer has the data of the retained volume ${name}` };
  const discard = `bramble patch pv ${name} -p '{"spec": {"persistentVolumeReclaimPolicy": "Delete"}}'`;
  // For a volume that Bramble created, suggest the Delete policy: `kubectl delete` would leave its directory.
  const command = node === undefined ? `bramble delete pv ${name}` : discard;
  return {
    ...about,
    title: `No claim uses the volume ${name}${node === undefined ? "" : ` on ${node}`} any more`,
    advice: `Its data is kept. When nobody needs it any more: ${command}`,
    command,
  };
}

/** Explains why the volume's board does not have its data; undefined if it may have it. */
function describeAbsence(
  volume: string,
  board: string,
  nodes: readonly Node[],
): { readonly advice: string; readonly command: string } | undefined {
  const own = nodes.find(({ metadata }) => metadata.name === board);
  const missing = own && volumeReportOf(own)?.missing.find((entry) => entry.volume === volume);
  if (own !== undefined && missing === undefined) return undefined;
  if (missing?.cause !== undefined)
    return {
      advice: `${board} cannot reach its directory: ${missing.cause}`,
      command: `bramble describe board ${board}`,
    };
  const cause = own === undefined ? `${board}, which had it, was removed.` : `${board} no longer has its directory.`;
  const forget = `bramble delete pv ${volume}`;
  for (const node of nodes) {
    const stray = volumeReportOf(node)?.strays.find(({ name }) => name === volume);
    if (stray === undefined) continue;
    const command = `bramble volume adopt ${stray.id}`;
    const advice = `${cause} ${node.metadata.name} has a directory of it: \`${command}\` gives that a claim. Then run \`${forget}\``;
    return { advice, command };
  }
  const hope = own === undefined ? " If that board has kept its data, join it again." : "";
  return { advice: `${cause}${hope} To forget the volume: ${forget}`, command: forget };
}
