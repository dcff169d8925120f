/** Connects `BoardVolumes` to this board's slice, Node and events. */

import { listRunModels } from "#agent/slice/run-pods.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { BoardPartContext, RunningPart } from "#platform/board/board-part.ts";
import type { BoardClaims } from "../board/board-claims.ts";
import { BoardVolumes, type WantedVolumes } from "../board/board-volumes.ts";
import { isTrashedFile } from "../board/trash/plan.ts";
import type { DirectoryChange } from "../board/volume-directories.ts";
import {
  discardAnnotation,
  searchOrderKind,
  volumeDisksAnnotation,
  volumeReportAnnotation,
} from "../contract/volume-names.ts";
import { directoryTitle, serializeVolumeReport, trashReasonText, volumeReportOf } from "../contract/volume-report.ts";

export function startVolumeWork(context: BoardPartContext<{ readonly claims: BoardClaims }>): RunningPart {
  const { node, desired, reporter } = context;
  const { claims } = context.services;
  const { directories } = claims;
  const ownNode = () => desired.slice.value.view.node(node);
  const wanted = (): WantedVolumes => ({
    volumes: desired.slice.value.view.persistentVolumes,
    discarded: ownNode()?.metadata.annotations?.[discardAnnotation]?.split(",") ?? [],
    disks: ownNode()?.metadata.annotations?.[volumeDisksAnnotation]?.split(/ *, */) ?? [],
    hostPaths: listHostPaths(desired.slice.value.view),
    search: desired.slice.value.objects.find(({ kind }) => kind === searchOrderKind)?.metadata.name,
    isInStep: desired.isInStep.value,
  });
  const registered = ownNode();
  let hasReported = false;
  const volumes = new BoardVolumes({
    ...context,
    directories,
    wanted,
    knownStrays: (registered && volumeReportOf(registered))?.strays ?? [],
    knownNews: registered && volumeReportOf(registered),
    isUsed: (volume) => claims.isUsed(volume),
    followKeepOrders: async (all) => (await claims.kept.get()).follow(all),
    onReport(report) {
      const text = serializeVolumeReport(report);
      // A board that has never had anything to report writes no empty annotation.
      hasReported ||= Boolean(text || ownNode()?.metadata.annotations?.[volumeReportAnnotation]);
      if (hasReported) reporter.node.annotate({ [volumeReportAnnotation]: text });
    },
  });
  directories.changes.subscribe((change) => recordTrashEvent(change, context));
  desired.slice.subscribe(() => volumes.wake());
  desired.isInStep.follow(() => volumes.wake());
  return volumes;
}

/** A slice has a volume made by hand only while a pod of the board uses it. */
function listHostPaths(view: SliceView): readonly string[] {
  const { pods, persistentVolumes } = view;
  const users = [...pods.values(), ...listRunModels(view)];
  const ofPods = users.flatMap((pod) => (isPodFinished(pod) ? [] : (pod.spec.volumes ?? [])));
  return [...ofPods, ...persistentVolumes.map(({ spec }) => spec)].flatMap(({ hostPath }) => hostPath?.path ?? []);
}

function recordTrashEvent(change: DirectoryChange, { reporter: { events, ownNode } }: BoardPartContext): void {
  if (change.type === "changed" || change.entry.note.keepMs === 0) return;
  const { id, note } = change.entry;
  if (isTrashedFile(note)) {
    // The event names no path, because users of other namespaces may read it.
    const message = "removed files of a claim have left the trash early, because the disk needed the space";
    if (change.type === "removed" && change.cause === "space")
      events.recordForSubject(ownNode, "Warning", "TrashEmptiedEarly", message);
    return;
  }
  const title = `the ${note.isCopy ? "copy" : "data"} of ${directoryTitle({ ...note, id })}`;
  if (change.type === "trashed") {
    // The bridges record their own event, because their data returns in another way.
    if (note.reason === "bridgeDeleted") return;
    // Kept data is a second copy, and its claim gets an event of its own.
    if (note.reason === "updated") return;
    const message = `${title} is in the trash, because ${trashReasonText(note)}: \`bramble volume trash restore ${id}\` brings it back`;
    events.recordForSubject(ownNode, "Normal", "MovedToTrash", message);
  } else if (change.cause === "space") {
    const message = `${title} was removed from the trash early, because the disk needed the space`;
    events.recordForSubject(ownNode, "Warning", "TrashEmptiedEarly", message);
  }
}
