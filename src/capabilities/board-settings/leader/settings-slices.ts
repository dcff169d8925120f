/** Sends each BoardSettings to the boards that it selects, and its passwords to those whose turn it is. */
import { secretResource } from "#api/kinds/secret.ts";
import type { SliceExtension } from "#boards/slice-extension.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import { contentVersion } from "#lib/content-version.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { type BoardSettings, boardSettingsResource, defaultTrialSeconds } from "../contract/board-settings.ts";
import { type SettingsOrder, settingsAnnotation } from "../contract/order.ts";
import { listSecretNames, passwordNamespace, pickSettings } from "../contract/settings.ts";
import { type FindSecret, resolveSettings } from "./resolve-settings.ts";

const listOrderedBoards = ({ metadata, status: { boards = [] } }: BoardSettings): readonly string[] =>
  metadata.deletionTimestamp === undefined ? boards.flatMap(({ names }) => names) : [];

export const settingsSlices: SliceExtension = ({ informers, touch }) => {
  const settings = informers.for(boardSettingsResource);
  const secrets = informers.for(secretResource);
  const settingsOn = settings.cache.indexBy(listOrderedBoards);
  const findSecret: FindSecret = (name) => secrets.cache.get(`${passwordNamespace}/${name}`);
  settings.onChange((change) => touch(oldAndNewObjects(change).flatMap(listOrderedBoards)));
  secrets.onChange(({ object: { metadata } }) => {
    if (metadata.namespace !== passwordNamespace) return;
    const users = settings.cache.list().filter(({ spec }) => listSecretNames(spec).includes(metadata.name));
    touch(users.flatMap(listOrderedBoards));
  });
  return {
    // An old status could give a turn that has passed to another voter.
    currentKinds: [boardSettingsResource],
    objectsFor: (board) => settingsOn.get(board).flatMap((object) => buildOrder(object, board, findSecret)),
    reportedAnnotations: [settingsAnnotation],
  };
};

export function buildOrder(object: BoardSettings, board: string, findSecret: FindSecret): readonly SliceObject[] {
  const { apiVersion, kind, metadata, spec, status } = object;
  const { name, uid = "" } = metadata;
  const resolved = resolveSettings(spec, findSecret);
  // Without its Secret the order gives no turn, but it stays, because a board removes the SSH keys of an order that has gone.
  const { version, passwords } = resolved.version === undefined ? { version: "blocked", passwords: [] } : resolved;
  const isCurrent = status.version === version && status.observedGeneration === metadata.generation;
  const order: SettingsOrder = {
    uid,
    version,
    attempt: spec.attempt ?? 0,
    settings: pickSettings(spec),
    trialSeconds: spec.trialSeconds ?? defaultTrialSeconds,
    hasTurn: isCurrent && status.turns?.includes(board) === true,
    isAttended: status.attendedVoter === board,
  };
  const own = { apiVersion, kind, metadata: { name, resourceVersion: contentVersion(order) }, spec: order };
  if (!order.hasTurn || passwords.length === 0) return [own];
  // The colon keeps the name apart from those of all Secrets in the API.
  const place = { namespace: passwordNamespace, name: `settings:${name}`, resourceVersion: `${uid}/${version}` };
  return [own, { apiVersion: "v1", kind: "Secret", metadata: place, spec: { uid, passwords } }];
}
