/** A voter asks a registry what a tag means, as its own board would for a pull. */
import { pullCredentials } from "../../agent/pod/pull-credentials.ts";
import { configMapResource } from "../../api/kinds/config-map.ts";
import { splitImageName } from "../../api/rules/images/image-name.ts";
import { imageSettingsMap, readImageSettings } from "../../api/rules/images/image-settings.ts";
import type { LookUpImage } from "../../client/image-pinner.ts";
import { readBoardSecret } from "../../client/read-board-secret.ts";
import { untilAborted } from "../../lib/until-aborted.ts";
import { engineSocketPath } from "../../platform/docker/engine-socket.ts";

/** A pod waits meanwhile. */
const lookUpMsMax = 8_000;

export const lookUpImage: LookUpImage = (pod, image, client, ended) => {
  const signal = AbortSignal.any([ended, AbortSignal.timeout(lookUpMsMax)]);
  const { namespace } = pod.metadata;
  const lookUp = async () => {
    const [{ readEngineNetwork }, { registryRepository }, { describeImage }] = await Promise.all([
      import("../../platform/images/engine-network.ts"),
      import("../../platform/images/registry-repository.ts"),
      import("../../images/describe-image.ts"),
    ]);
    const names = (pod.spec.imagePullSecrets ?? []).flatMap(({ name }) => name || []);
    const secrets = await Promise.all(
      names.map((name) => readBoardSecret(client, pod.spec.nodeName, { namespace, name }, signal)),
    );
    const { settings } = readImageSettings((await client.find(configMapResource, imageSettingsMap, signal))?.data);
    const credentials = (reference: string) =>
      pullCredentials(
        reference,
        secrets.flatMap((secret) => secret ?? []),
      );
    const repository = registryRepository(
      image,
      credentials,
      settings,
      await readEngineNetwork(engineSocketPath(process.env)),
    );
    return describeImage(repository, splitImageName(image).version, signal);
  };
  return untilAborted(lookUp(), signal);
};
