/** Resolves a tag at its registry, with the same settings that the voter's board uses for a pull. */

import { pullCredentials } from "#agent/pod/pull-credentials.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import type { Secret } from "#api/kinds/secret.ts";
import { splitImageName } from "#api/rules/images/image-name.ts";
import type { ApiClient } from "#client/api-client.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { imageSettingsMap, readImageSettings } from "../contract/image-settings.ts";
import type { RegistryAccess, RegistryReader } from "../contract/registry-reader.ts";
import type { LookUpImage } from "../leader/image-pinner.ts";
import type { ListingRepository } from "./registry-repository.ts";

/** Reads a pull Secret as the board gets it, or as it is stored if `board` is undefined. */
type ReadSecret = (
  client: ApiClient,
  board: string | undefined,
  place: { readonly namespace: string | undefined; readonly name: string },
  signal: AbortSignal,
) => Promise<Secret | undefined>;

/** An on-demand cache may copy the image before it answers. A registry that is out of reach fails within seconds. */
const lookUpMsMax = 15 * 60_000;

async function openRepository(
  readSecret: ReadSecret,
  { image, namespace, pullSecrets, board }: RegistryAccess,
  client: ApiClient,
  signal: AbortSignal,
): Promise<ListingRepository> {
  const [{ readEngineNetwork }, { registryRepository }] = await Promise.all([
    import("./engine-network.ts"),
    import("./registry-repository.ts"),
  ]);
  const secrets = await Promise.all(pullSecrets.map((name) => readSecret(client, board, { namespace, name }, signal)));
  const { settings } = readImageSettings((await client.find(configMapResource, imageSettingsMap, signal))?.data);
  const credentials = (reference: string) =>
    pullCredentials(
      reference,
      secrets.flatMap((secret) => secret ?? []),
    );
  return registryRepository(image, credentials, settings, await readEngineNetwork(engineSocketPath(process.env)));
}

export function createImageLookUp(readSecret: ReadSecret): LookUpImage {
  return ({ metadata: { namespace }, spec }, image, client, ended) => {
    const signal = AbortSignal.any([ended, AbortSignal.timeout(lookUpMsMax)]);
    const lookUp = async () => {
      const { describeImage } = await import("../board/describe-image.ts");
      const pullSecrets = (spec.imagePullSecrets ?? []).flatMap(({ name }) => name || []);
      const access = { image, namespace, pullSecrets, board: spec.nodeName };
      const repository = await openRepository(readSecret, access, client, signal);
      return describeImage(repository, splitImageName(image).version, signal);
    };
    return untilAborted(lookUp(), signal);
  };
}

export function createRegistryOpener(readSecret: ReadSecret) {
  return async (access: RegistryAccess, client: ApiClient, signal: AbortSignal): Promise<RegistryReader> => {
    const { registryReader } = await import("./registry-reader.ts");
    return registryReader(await openRepository(readSecret, access, client, signal));
  };
}
