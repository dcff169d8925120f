/** Chooses the board that receives an upload, and the layers that need not be sent. */

import type { Node } from "#api/kinds/node.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { repositoryOf, shortDigest } from "#api/rules/images/image-name.ts";
import { UsageError } from "#lib/errors.ts";
import { meteredAnnotation, sharesImages, storedImagesAnnotation } from "./image-settings.ts";
import type { LoadedImage } from "./loaded-image.ts";

/** The board that is best suited to receive a new file, and to pass it on. */
export function chooseReceiver(nodes: readonly Node[]): string {
  return planUpload("", [], nodes, undefined).board;
}

/** Plans an upload. Prefers a receiver that has the previous build, because it needs only the differences. */
export function planUpload(
  image: string,
  loaded: readonly LoadedImage[],
  nodes: readonly Node[],
  wanted: string | undefined,
) {
  const ready = nodes.filter((node) => isConditionTrue(node.status.conditions, "Ready"));
  const shares = ({ metadata: { annotations } }: Node) =>
    sharesImages(annotations, annotations?.[meteredAnnotation] === "true");
  const storesImage = ({ metadata }: Node, each: LoadedImage | undefined) =>
    each !== undefined &&
    (metadata.annotations?.[storedImagesAnnotation] ?? "").includes(shortDigest(each.spec.digest));
  const former = loaded
    .filter(
      (each) => repositoryOf(each.spec.image) === repositoryOf(image) && ready.some((node) => storesImage(node, each)),
    )
    .toSorted(
      (one, other) =>
        Number(other.spec.image === image) - Number(one.spec.image === image) || compareNewestFirst(one, other),
    )[0];
  const isVoter = ({ metadata }: Node) => metadata.labels?.["node-role.kubernetes.io/voter"] !== undefined;
  const receiverScore = (node: Node) =>
    [
      shares(node),
      !isConditionTrue(node.status.conditions, "DiskPressure"),
      storesImage(node, former),
      isVoter(node),
    ].reduce((sum, isSo) => 2 * sum + Number(isSo), 0);
  const [board] = ready
    .filter(({ metadata }) => (wanted ?? metadata.name) === metadata.name)
    .toSorted((a, b) => receiverScore(b) - receiverScore(a));
  if (board === undefined)
    throw new UsageError(
      `${wanted === undefined ? "no board is ready" : `there is no ready board ${wanted}`}: see \`bramble get boards\``,
    );
  const givers = ready.filter((node) => node === board || shares(node));
  const known = loaded.filter((each) => givers.some((node) => storesImage(node, each)));
  return {
    board: board.metadata.name,
    known: known.flatMap(({ spec }) => spec.platforms),
    holders: givers
      .filter((node) => known.some((each) => storesImage(node, each)))
      .map(({ metadata }) => metadata.name),
    former: former?.spec.platforms ?? [],
    formerBuild: former?.spec,
  };
}

function compareNewestFirst({ metadata: one }: LoadedImage, { metadata: other }: LoadedImage): number {
  return (other.creationTimestamp ?? "").localeCompare(one.creationTimestamp ?? "");
}
