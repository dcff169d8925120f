/** `bramble image load`: sends each image to one board, records it, and waits until the storing boards have it. */

import { nodeResource } from "#api/kinds/node.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { shortDigest, shortImageName } from "#api/rules/images/image-name.ts";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import type { AdministratorFiles, CliContext } from "#cli/cli-actions.ts";
import { ProgressBar } from "#cli/progress-bar.ts";
import type { ApiClient } from "#client/api-client.ts";
import { byteText } from "#lib/byte-text.ts";
import { toOneLine } from "#lib/one-line.ts";
import { poll } from "#lib/poll.ts";
import { runnableArchitectures } from "../contract/architectures.ts";
import { estimateSiteCosts } from "../contract/estimate-site-costs.ts";
import { formatSiteCosts } from "../contract/image-costs.ts";
import { mergeSourceDigests } from "../contract/loaded-digests.ts";
import { type LoadedImage, loadedImageResource } from "../contract/loaded-image.ts";
import { boardsWithLatestBuild, copiedCondition, storedBytes } from "../contract/loaded-image-copies.ts";
import { planUpload } from "../contract/plan-upload.ts";
import type { OpenedImages } from "./image-actions.ts";

export interface LoadFlags extends AdministratorFiles {
  readonly copies?: number;
  readonly board?: string;
  /** Whether the caller replaces the pods of an earlier build. */
  readonly restartsPods?: boolean;
}

const askEveryMs = 200;
/** Minimum wait for the storing boards. The image's transfer time on a slow LAN is added. */
const waitMsMin = 20_000;
const slowBytesAMs = 2_000;

export async function loadImage(
  client: ApiClient,
  images: OpenedImages,
  image: string,
  flags: LoadFlags,
  io: CliContext,
): Promise<void> {
  const [{ items: nodes }, { items: loaded }] = await Promise.all([
    client.list(nodeResource),
    client.list(loadedImageResource),
  ]);
  const name = loadedImageName(image);
  const before = loaded.find(({ metadata }) => metadata.name === name);
  const { formerBuild, ...plan } = planUpload(image, loaded, nodes, flags.board);
  const bar = new ProgressBar(io);
  const onWarning = (text: string) => {
    bar.clear();
    io.err(`Warning: ${text}\n`);
  };
  const onProgress = (what: string, bytes: number, of: number) =>
    bar.show(`${shortImageName(image)}, ${what}`, bytes, of);
  const { sentBytes, differenceBytes, ...build } = await images
    .send(image, { ...plan, files: flags, onProgress, onWarning })
    .finally(() => bar.clear());
  const platforms = mergeSourceDigests(build, before);
  const spec = { ...build, platforms, image, receivedBy: plan.board, copies: flags.copies ?? before?.spec.copies };
  const object = parseOrRefuse(loadedImageResource, {
    apiVersion: "bramble.io/v1",
    kind: "LoadedImage",
    metadata: { name },
    spec,
  });
  const written = await (before === undefined
    ? client.create(loadedImageResource, object)
    : client.mergePatch(loadedImageResource, { name }, { spec: object.spec }));
  const architectures = [...new Set(build.platforms.map(({ architecture }) => architecture))];
  const about = `build ${shortDigest(build.digest)}, for ${architectures.join(" and ")}, ${byteText(storedBytes(written))}`;
  io.out(`${shortImageName(image)} is loaded: ${about}, of which ${byteText(sentBytes)} had to be sent\n`);
  const costs = formatSiteCosts(
    estimateSiteCosts(nodes, { build: written.spec, former: formerBuild, differenceBytes }),
  );
  if (costs !== "") io.out(`It costs each other site that runs it about:\n${costs}`);
  const unfit = nodes.filter(
    ({ status }) =>
      !runnableArchitectures(status.nodeInfo.architecture ?? "").some((each) => architectures.includes(each)),
  );
  if (unfit[0] !== undefined) {
    const needed = unfit[0].status.nodeInfo.architecture;
    const boards =
      unfit.length === nodes.length ? "no board can run it" : `${unfit.length} of ${nodes.length} boards cannot run it`;
    onWarning(`${boards}: build it with docker build --platform linux/${needed}`);
  }
  await reportStoringBoards(client, written, io);
  if (before !== undefined && before.spec.digest !== build.digest && flags.restartsPods !== true)
    io.out("Running pods keep the build that they have: restart their workloads with `bramble rollout restart`.\n");
}

/** Waits for the storing boards and prints the result. They continue fetching if this wait times out. */
async function reportStoringBoards(client: ApiClient, written: LoadedImage, io: CliContext): Promise<void> {
  const timeoutMs = waitMsMin + storedBytes(written) / slowBytesAMs;
  await poll(io, { everyMs: askEveryMs, timeoutMs }, async (isLate) => {
    const image = await client.get(loadedImageResource, written.metadata);
    const copied = findCondition(image.status.conditions, copiedCondition);
    const isCurrent = copied?.observedGeneration === image.metadata.generation;
    if (isCurrent && copied?.status === "True") io.out(`It is kept on ${boardsWithLatestBuild(image).join(", ")}.\n`);
    else if ((isCurrent && copied?.reason !== "Copying") || isLate())
      io.err(
        `Warning: too few boards store the image so far (${toOneLine(copied?.message ?? "the leader has not chosen boards", 300)}): see \`bramble image list\`\n`,
      );
    else return false;
    return true;
  });
}
