/**
 * The folders in which release 0.9.0 kept the volumes of global Compose services. Each becomes its board's claim where it
 * lies, while its containers run (`docs/design/compose.md`). A template names such a folder until its next apply.
 */

import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { namePerBoardClaim, ownBoardOf, perBoardVolumeOf } from "#api/rules/volumes/per-board-claims.ts";
import { runsPreviousRelease } from "#previous-release/contract/runs-previous-release.ts";

/** It has one folder for each namespace, and in that one for each volume. */
export const formerFoldersRoot = "/var/lib/bramble-compose";

/** On Nodes, by the board: the namespaces that have such folders on it, with commas between them; empty for none. */
export const formerFoldersAnnotation = "bramble.io/former-folders";

export function formerFolderOfNamespace(namespace: string): string {
  return `${formerFoldersRoot}/${namespace}`;
}

/** Returns undefined while the board has not listed them, or cannot take their folders over. */
export function listFormerNamespaces(node: Node): readonly string[] | undefined {
  if (runsPreviousRelease(node)) return undefined;
  return node.metadata.annotations?.[formerFoldersAnnotation]?.split(",").filter((name) => name !== "");
}

/** While this is undefined, the board's own claims wait. Otherwise they could begin empty beside the data. */
export function hasFormerFolders(node: Node, namespace: string): boolean | undefined {
  return listFormerNamespaces(node)?.includes(namespace);
}

export function hasSameFolders(one: Node, other: Node): boolean {
  return listFormerNamespaces(one)?.join() === listFormerNamespaces(other)?.join();
}

export function explainUnknownFolders({ metadata }: Node): string {
  return `${metadata.name} has not said where it keeps the volumes of global services: connect it, and run \`bramble upgrade\` if it has an earlier release`;
}

/** Returns the name of the Compose volume if `volume` is such a folder of the namespace. A user's bind mount has no type. */
export function readFormerFolder(
  { hostPath }: { readonly hostPath?: { readonly path: string; readonly type?: string | undefined } | undefined },
  namespace: string,
): string | undefined {
  const prefix = `${formerFolderOfNamespace(namespace)}/`;
  if (hostPath?.type !== "DirectoryOrCreate" || !hostPath.path.startsWith(prefix)) return undefined;
  return /^[a-z][a-z\d.-]*$/.exec(hostPath.path.slice(prefix.length))?.[0];
}

/** Gives a pod's volumes the claims of `board` in place of such folders. */
export function withClaimsForFolders(volumes: readonly Volume[], namespace: string, board: string): Volume[] {
  return volumes.map((volume) => {
    const folder = readFormerFolder(volume, namespace);
    if (folder === undefined) return volume;
    return { name: volume.name, persistentVolumeClaim: { claimName: namePerBoardClaim(folder, board) } };
  });
}

const savedFolder = new RegExp(`^([^:/]+):${formerFoldersRoot}/([^/]+)/([^/]+)$`);

/**
 * Backups have such a folder as a path, if the schedule listed it, and its claim goes on with them. Returns `shop/data.shed`
 * for the key `shed:/var/lib/bramble-compose/shop/data`; undefined for other keys.
 */
export function claimKeyOfFormerFolder(key: string): string | undefined {
  const [, board, namespace, volume = ""] = savedFolder.exec(key) ?? [];
  return board === undefined ? undefined : `${namespace}/${namePerBoardClaim(volume, board)}`;
}

/** Returns the folder that a board's own claim takes over if it exists; undefined for other claims. */
export function formerFolderOfClaim(claim: PersistentVolumeClaim): { board: string; path: string } | undefined {
  const board = ownBoardOf(claim);
  const volume = perBoardVolumeOf(claim);
  if (board === undefined || volume === undefined) return undefined;
  return { board, path: `${formerFolderOfNamespace(claim.metadata.namespace ?? "")}/${volume}` };
}
