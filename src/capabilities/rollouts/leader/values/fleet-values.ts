/** Resolves cached ConfigMaps and Secrets for each board. The cost per board does not grow with the fleet. */
import { configMapResource } from "../../../../api/kinds/config-map.ts";
import { nodeResource } from "../../../../api/kinds/node.ts";
import { secretResource } from "../../../../api/kinds/secret.ts";
import { oldAndNewObjects } from "../../../../client/define-controller.ts";
import type { SharedInformers } from "../../../../client/shared-informers.ts";
import { type Resolved, resolveValues } from "../../contract/values/resolve.ts";
import {
  type Board,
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
