/** `bramble image`: loads images into the fleet, lists and removes them, and stores registries' logins. */

import type { Command } from "commander";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { fullImageName, shortDigest, shortImageName } from "#api/rules/images/image-name.ts";
import { imageUsesOf, loadedImageName } from "#api/rules/images/pod-images.ts";
import type { LoginPlace } from "#api/rules/images/stored-login.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { listFacts } from "#cli/answer.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { nameParser } from "#cli/option-values.ts";
import { formatOption, textTable } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { ApiClient } from "#client/api-client.ts";
import { successBody } from "#client/reply.ts";
import { byteText } from "#lib/byte-text.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { buildImageRows, type ImageRow } from "../contract/image-rows.ts";
import { describeRemovalRisk, type ImageUser, listLoadedNames } from "../contract/image-use.ts";
import { listBoardJobImages } from "../contract/list-board-job-images.ts";
import { copiesMax, defaultCopies, type LoadedImage, loadedImageResource } from "../contract/loaded-image.ts";
import { restingSpecOf, workloadResources } from "../contract/resting-workloads.ts";
import type { ImageActions } from "./image-actions.ts";
import { type LoadFlags, loadImage } from "./load-images.ts";
import { storeLogin } from "./store-login.ts";

export function addImageCommands(program: Command, actions: CliActions & ImageActions, io: CliContext): void {
  const image = program.command("image").description("load your own images into the fleet, and find newer ones");
  const command = (name: string, description: string) =>
    addConnectionOptions(image.command(name).description(description));
  const connectClient = async (files: AdministratorFiles) => new ApiClient((await actions.connect(files)).api);
  command("load", "send images to the fleet; only missing layers are sent")
    .argument(
      "<source...>",
      "an archive of Docker, Podman or OCI, - for standard input, or an image of this machine's engine",
    )
    .option("--name <name>", "the name for pods, instead of the one in the archive")
    .option(
      "--copies <number>",
      `how many boards store the image; by default ${defaultCopies} for a new image, otherwise unchanged`,
      parseCopies,
    )
    .option(
      "--board <board>",
      "the board that gets it first; by default one with the former build, or a voter",
      nameParser("--board"),
    )
    .action(async (sources: string[], flags: LoadFlags & { readonly name?: string }) => {
      const client = await connectClient(flags);
      // Fail early, before minutes are spent on reading archives.
      await client.list(loadedImageResource, { limit: 1 });
      await io.interruptible(async (signal) => {
        await using images = await actions.openImages(sources, flags.name, signal);
        for (const name of images.names) await untilAborted(loadImage(client, images, name, flags, io), signal);
      });
    });
  command("list", "show which boards have which images")
    .addOption(formatOption())
    .action(async (flags: AdministratorFiles) => {
      const client = await connectClient(flags);
      const rows = buildImageRows(
        (await client.list(loadedImageResource)).items,
        (await client.list(nodeResource)).items,
      );
      const items = listFacts(rows, "image", "digest", "sizeBytes", "inEngines", {
        isLoaded: ({ loaded }) => loaded !== undefined,
        architectures: ({ loaded }) => loaded?.architectures,
        keptOn: ({ loaded }) => loaded?.keptOn,
        copies: ({ loaded }) => loaded?.copies,
      });
      await io.show({ text: formatImageTables(rows), items, json: rows });
    });
  command("remove", "remove loaded images from the fleet; pods that use them keep running")
    .argument("<image...>")
    .option("-y, --yes", "do not ask in a terminal whether to remove an image that is in use")
    .action(async (names: string[], flags: AdministratorFiles & { readonly yes?: boolean }) => {
      const client = await connectClient(flags);
      for (const name of names) {
        const found = await client.find(loadedImageResource, { name: loadedImageName(name) });
        if (found === undefined)
          throw new UsageError(`${toOneLine(name, 300)} is not loaded: see \`bramble image list\``);
        const risk = describeRemovalRisk(await listUsers(client, found));
        if (risk !== undefined) io.err(`Warning: ${shortImageName(found.spec.image)} is in use. ${risk}\n`);
        const isAsked = risk !== undefined && io.terminalColumns !== undefined && !flags.yes;
        if (isAsked && (await io.ask?.("Remove it anyway?")) !== true)
          throw new UsageError(`${shortImageName(found.spec.image)} was not removed: add --yes to remove it anyway`);
        await client.remove(loadedImageResource, found);
        io.out(`${shortImageName(found.spec.image)} is removed\n`);
      }
    });
  command("login", "store your login of `docker login` or `podman login` for the pods of a namespace")
    .argument("<registry>", "its host, as in the names of images: ghcr.io, docker.io")
    .option(
      "-n, --namespace <namespace>",
      "namespace of the pods; by default the kubeconfig's",
      nameParser("--namespace"),
    )
    .option("--service-account <name>", "the pods' ServiceAccount", "default")
    .action(async (registry: string, flags: AdministratorFiles & Partial<LoginPlace>) => {
      const login = await actions.readLogin(registry);
      const fleet = await actions.connect(flags);
      const { namespace = fleet.namespace, serviceAccount = "default" } = flags;
      await storeLogin(new ApiClient(fleet.api), login, { namespace, serviceAccount }, io);
    });
}

/** The pods and workloads that use the image, also on offline boards, as far as the user may list them. */
async function listUsers(client: ApiClient, loaded: LoadedImage): Promise<readonly ImageUser[]> {
  const names = listLoadedNames(loaded);
  const usesImage = (spec: Pod["spec"] | undefined) =>
    spec !== undefined && imageUsesOf({ spec }).some(({ image }) => names.includes(fullImageName(image)));
  const unlessForbidden = ignoreStatus(httpStatus.forbidden);
  const pods = await client.list(podResource).catch(unlessForbidden);
  const workloads = await Promise.all(workloadResources.map((kind) => client.list(kind).catch(unlessForbidden)));
  const ofJobs = await listBoardJobImages(async (request) => successBody(await client.transport.request(request)));
  return [
    ...(pods?.items ?? [])
      .filter((pod) => !isPodFinished(pod) && usesImage(pod.spec))
      .map((pod) => ({
        name: `${pod.metadata.namespace}/${(podOwner(pod) ?? pod.metadata).name}`,
        board: pod.spec.nodeName,
      })),
    ...workloads
      .flatMap((list) => list?.items ?? [])
      .filter((workload) => usesImage(restingSpecOf(workload)))
      .map(({ metadata }) => ({ name: `${metadata.namespace}/${metadata.name}` })),
    ...ofJobs
      .filter(({ image }) => names.includes(fullImageName(image)))
      .map(({ namespace, name }) => ({ name: `${namespace}/${name}` })),
  ];
}

function parseCopies(text: string): number {
  if (/^[1-9]\d{0,3}$/.test(text) && Number(text) <= copiesMax) return Number(text);
  throw new UsageError(`--copies ${JSON.stringify(text)} is not a number from 1 to ${copiesMax}`);
}

function formatImageTables(rows: readonly ImageRow[]): string {
  const boards = (names: readonly string[]) => (names.length > 6 ? `${names.length} boards` : names.join(",") || "-");
  const start = ({ image, digest = "-", sizeBytes }: ImageRow) => [
    toOneLine(image),
    toOneLine(shortDigest(digest)),
    byteText(sizeBytes),
  ];
  const ofLoaded = rows.flatMap(({ loaded, ...row }) =>
    loaded
      ? [
          [
            ...start(row),
            toOneLine(loaded.architectures.join(",")),
            boards(loaded.keptOn),
            boards(row.inEngines),
            toOneLine(loaded.copies, 300),
          ],
        ]
      : [],
  );
  const others = rows.flatMap((row) => (row.loaded ? [] : [[...start(row), boards(row.inEngines)]])).sort();
  return [
    ofLoaded.length === 0
      ? "No image is loaded: see `bramble image load --help`.\n"
      : textTable([["LOADED IMAGE", "BUILD", "SIZE", "FOR", "KEPT ON", "IN ENGINES OF", "COPIES"], ...ofLoaded]),
    ...(others.length === 0 ? [] : [textTable([["OTHER IMAGE", "BUILD", "SIZE", "IN ENGINES OF"], ...others])]),
  ].join("\n");
}
