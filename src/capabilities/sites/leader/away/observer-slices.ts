/** Asks the observers of each site, through their slices, about the boards of that site that are lost. */

import { groupIntoSites } from "#api/board-sites.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import type { SliceExtension } from "#boards/slice-extension.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import { contentVersion } from "#lib/content-version.ts";
import { sameJson } from "#lib/same-json.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { chooseObservers, lostBoardKind, observerReportAnnotation, readLostTime } from "../../contract/observers.ts";

export const observerSlices: SliceExtension = ({ informers, touch }) => {
  const nodes = informers.for(nodeResource);
  const lost = nodes.cache.indexBy((node) => (readLostTime(node) === undefined ? [] : [""]));
  /** The requests, by observer. */
  let requests: ReadonlyMap<string, readonly SliceObject[]> = new Map();
  nodes.onChange((change) => {
    if (lost.get("").length === 0 && oldAndNewObjects(change).every((node) => readLostTime(node) === undefined)) return;
    const before = requests;
    requests = listRequests(nodes.cache.list());
    touch([...before.keys(), ...requests.keys()].filter((board) => !sameJson(before.get(board), requests.get(board))));
  });
  return { reportedAnnotations: [observerReportAnnotation], objectsFor: (board) => requests.get(board) ?? [] };
};

function listRequests(nodes: readonly Node[]): ReadonlyMap<string, readonly SliceObject[]> {
  return new Map(
    groupIntoSites(nodes).flatMap((site) => {
      const requests = site.boards.flatMap((node) => buildRequest(node) ?? []);
      return requests.length === 0 ? [] : chooseObservers(site).map(({ metadata }) => [metadata.name, requests]);
    }),
  );
}

function buildRequest(node: Node): SliceObject | undefined {
  const spec = { lostTime: readLostTime(node), podCidr: node.spec.podCIDR };
  if (spec.lostTime === undefined || spec.podCidr === undefined) return undefined;
  const metadata = { name: node.metadata.name, resourceVersion: contentVersion(spec) };
  return { apiVersion: "bramble.io/v1", kind: lostBoardKind, metadata, spec };
}
