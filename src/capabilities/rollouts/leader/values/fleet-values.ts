/** Resolves cached ConfigMaps and Secrets for each board. The cost per board does not grow with the fleet. */

import { configMapResource } from "#api/kinds/config-map.ts";
import { nodeResource } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import type { Family } from "../../contract/values/family.ts";
import { type Resolved, resolveValues } from "../../contract/values/resolve.ts";
import {
  findCopyId,
  isCopyName,
  podStampAnnotation,
  readStampedFamily,
  type ValuesRef,
} from "../../contract/values/stamped-copies.ts";
import type { Use } from "../../contract/values/value-uses.ts";
import {
  type Board,
  namesBoards,
  selectsBoard,
  toBoard,
  type Values,
  type ValuesKind,
  variantBaseName,
  variantSelection,
} from "../../contract/values/variant.ts";

const anyBoard = "*";

/** Returns a variant's index keys: `<namespace>/<base> <board>` for each named board, with `*` for a group. */
function baseAndBoardIndexKeys(variant: Values): readonly string[] {
  const selection = variantSelection(variant);
  const boards = selection === undefined ? [] : (selection.names ?? [anyBoard]);
  return boards.map((board) => `${variant.metadata.namespace}/${variantBaseName(variant)} ${board}`);
}

function baseIndexKeys(variant: Values): readonly string[] {
  const base = variantBaseName(variant);
  return base === undefined ? [] : [`${variant.metadata.namespace}/${base}`, anyBoard];
}

function copyOwnerIndexKeys(object: ApiObject): readonly string[] {
  return isCopyName(object.metadata.name) ? [controllerOf(object)?.uid ?? ""] : [];
}

export class FleetValues {
  readonly #kinds;
  readonly #nodes;

  /** Adds indexes to the caches, so it must be called before `informers` start. */
  constructor(informers: SharedInformers) {
    const configMaps = informers.for(configMapResource);
    const secrets = informers.for(secretResource);
    const indexed = <I extends typeof configMaps | typeof secrets>(informer: I) => ({
      informer,
      byBoard: informer.cache.indexBy(baseAndBoardIndexKeys),
      byBase: informer.cache.indexBy(baseIndexKeys),
      byOwner: informer.cache.indexBy(copyOwnerIndexKeys),
    });
    this.#kinds = { ConfigMap: indexed(configMaps), Secret: indexed(secrets) };
    this.#nodes = informers.for(nodeResource);
  }

  /** Calls `handler` with each object that has changed, before and after the change. */
  onChange(handler: (kind: ValuesKind, object: Values) => void): void {
    const { ConfigMap, Secret } = this.#kinds;
    ConfigMap.informer.onChange((change) => {
      for (const object of oldAndNewObjects(change)) handler("ConfigMap", object);
    });
    Secret.informer.onChange((change) => {
      for (const object of oldAndNewObjects(change)) handler("Secret", object);
    });
  }

  findStored(kind: ValuesKind, namespace: string, name: string) {
    return this.#kinds[kind].informer.cache.get(`${namespace}/${name}`);
  }

  /** Returns all variants of the kind, or only those that override the object `base`. */
  variants(kind: ValuesKind, base?: { readonly namespace: string; readonly name: string }): readonly Values[] {
    return this.#kinds[kind].byBase.get(base === undefined ? anyBoard : `${base.namespace}/${base.name}`);
  }

  /** Returns an object with all its variants. A variant has none itself. */
  findFamily(kind: ValuesKind, namespace: string, name: string): Family {
    const base = this.findStored(kind, namespace, name);
    const isBase = base !== undefined && variantBaseName(base) === undefined;
    return { base, variants: isBase ? this.variants(kind, { namespace, name }) : [] };
  }

  /** Returns an object as the pod's stamp has it, or else as it is now, with the variants that select the pod's board. */
  findStampedFamily(
    { metadata: { namespace = "", annotations }, spec }: Pod,
    ref: ValuesRef & Pick<Use, "isAdded">,
  ): Family {
    const board = spec.nodeName ?? "";
    const stamp = annotations?.[podStampAnnotation] ?? "";
    const find = (kind: ValuesKind, name: string) => this.findStored(kind, namespace, name);
    const { base, variants = [] } =
      findCopyId(stamp, ref) === undefined && !ref.isAdded
        ? { base: find(ref.kind, ref.name), variants: this.variantsOn(board, ref.kind, namespace, ref.name) }
        : (readStampedFamily(stamp, ref, find) ?? {});
    return {
      base: base === undefined || this.isWithheld(board, base) ? undefined : base,
      variants: variants.filter((variant) => selectsBoard(variant, this.board(board))),
    };
  }

  /** Returns an object as the pod gets it: its stamped values, and over them the present ones of its board. */
  findFamilyOfPod(pod: Pod, ref: ValuesRef & Pick<Use, "isAdded">): Family {
    const { base, variants } = this.findStampedFamily(pod, ref);
    const present = this.variantsOn(pod.spec.nodeName ?? "", ref.kind, pod.metadata.namespace ?? "", ref.name);
    return { base, variants: [...variants.filter((variant) => !namesBoards(variant)), ...present.filter(namesBoards)] };
  }

  listOwnedCopies({ metadata: { uid = "" } }: ApiObject): readonly (Values & ApiObject)[] {
    return [...this.#kinds.ConfigMap.byOwner.get(uid), ...this.#kinds.Secret.byOwner.get(uid)];
  }

  /** The variants of an object that select the board. */
  variantsOn(board: string, kind: ValuesKind, namespace: string, name: string): readonly Values[] {
    const { byBoard } = this.#kinds[kind];
    const candidates = [anyBoard, board].flatMap((each): readonly Values[] =>
      byBoard.get(`${namespace}/${name} ${each}`),
    );
    return candidates.filter((variant) => selectsBoard(variant, this.board(board)));
  }

  /** Whether the object is a variant that does not select the board. The board never gets it, even if a pod names it. */
  isWithheld(board: string, object: Pick<Values, "metadata">): boolean {
    return variantBaseName(object) !== undefined && !selectsBoard(object, this.board(board));
  }

  resolve(board: string, kind: ValuesKind, base: Values): Resolved {
    const { namespace = "", name } = base.metadata;
    return resolveValues(base, this.variantsOn(board, kind, namespace, name), this.board(board));
  }

  /** The boards that a variant selects. */
  boardsOf(variant: Values): readonly Board[] {
    const selection = variantSelection(variant);
    if (selection === undefined) return [];
    const { cache } = this.#nodes;
    const nodes = selection.names?.flatMap((name) => cache.get(name) ?? []) ?? cache.values();
    return Array.from(nodes, toBoard).filter((board) => selectsBoard(variant, board));
  }

  board(name: string): Board {
    return { name, labels: this.#nodes.cache.get(name)?.metadata.labels };
  }
}
