/** Offers to store the user's login for a registry, if an applied workload cannot be pulled without it. */

import { z } from "zod";
import { pullCredentials } from "#agent/pod/pull-credentials.ts";
import { ApiError } from "#api/api-error.ts";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { isImageName, splitImageName } from "#api/rules/images/image-name.ts";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { formatLoginCommand, type LoginPlace } from "#api/rules/images/stored-login.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { ApiClient } from "#client/api-client.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { ownProxies } from "#platform/host/proxy-environment.ts";
import { storeLogin, toLoginSecret } from "../cli/store-login.ts";
import { loadedImageResource } from "../contract/loaded-image.ts";
import { StatusError } from "./registry-retries.ts";
import { findLoginEntries, type LoginEntry, readLogin } from "./user-logins.ts";

const answerMsMax = 10_000;

const containersSchema = z.array(z.object({ image: z.string(), imagePullPolicy: z.string().optional() }));
const podSpecSchema = z.object({
  containers: containersSchema,
  initContainers: containersSchema.default([]),
  serviceAccountName: z.string().optional(),
  imagePullSecrets: z.array(z.unknown()).default([]),
});

type Answer = "given" | "refused" | "unknown";

/** The offers of one apply. Each registry is offered once for a ServiceAccount. */
export class LoginOffers {
  readonly #session: ObjectSession;
  readonly #client: ApiClient;
  readonly #isPreview: boolean;
  readonly #offered = new Set<string>();
  readonly #unreadableFiles = new Set<string>();
  readonly #silentRegistries = new Set<string>();

  constructor(session: ObjectSession, isPreview: boolean) {
    this.#session = session;
    this.#client = new ApiClient(session.api);
    this.#isPreview = isPreview;
  }

  /** Call this before the manifest is applied. A login that cannot be read or stored is only a warning. */
  async offerFor(manifest: PlainObject): Promise<void> {
    const spec = podSpecSchema.safeParse(findPodSpec(manifest["spec"])).data;
    // A pod that names Secrets of its own gets none from its account.
    if (spec === undefined || spec.imagePullSecrets.length > 0) return;
    const namespace = manifest.metadata.namespace ?? this.#session.namespace ?? "default";
    const place = { namespace, serviceAccount: spec.serviceAccountName || "default" };
    for (const { image, imagePullPolicy } of [...spec.initContainers, ...spec.containers]) {
      if (imagePullPolicy === "Never" || !isImageName(image)) continue;
      await this.#offer(image, place).catch((thrown: unknown) => {
        if (!(thrown instanceof ApiError || thrown instanceof UsageError)) throw thrown;
        this.#warn(`${image} may need a login, which is not stored: ${messageOf(thrown)}`);
      });
    }
  }

  async #offer(image: string, place: LoginPlace): Promise<void> {
    const { io } = this.#session;
    const registry = splitImageName(image).registry.toLowerCase();
    const command = formatLoginCommand(registry, place);
    if (this.#offered.has(command)) return;
    const entries = findLoginEntries(registry, (path) => this.#warnOfFile(path));
    if (entries.length === 0 || (await this.#isProvided(image, place))) return;
    const need = await this.#judgeNeed(image, registry, entries);
    if (need === undefined) return;
    this.#offered.add(command);
    const question = `${image} ${need}. Store your login for ${registry} in the namespace ${place.namespace}, whose editors can read it?`;
    if (!this.#isPreview && (await io.ask?.(question)))
      await storeLogin(this.#client, await readLogin(registry, entries), place, io);
    else this.#warn(`${image} ${need}, and the boards have none. To store yours, run: ${command}`);
  }

  /** Whether the fleet has the image itself, or a login for it. True as well if this user may not find out. */
  async #isProvided(image: string, { namespace, serviceAccount }: LoginPlace): Promise<boolean> {
    const client = this.#client;
    const loaded = await client.find(loadedImageResource, { name: loadedImageName(image) }).catch(() => undefined);
    if (loaded !== undefined) return true;
    try {
      const account = await client.find(serviceAccountResource, { namespace, name: serviceAccount });
      const names = (account?.imagePullSecrets ?? []).flatMap(({ name }) => name || []);
      const secrets = await Promise.all(names.map((name) => client.find(secretResource, { namespace, name })));
      return (
        pullCredentials(
          image,
          secrets.flatMap((secret) => secret ?? []),
        ).length > 0
      );
    } catch {
      return true;
    }
  }

  /** Undefined if the image is public, or if the login does not help: registries also refuse images that do not exist. */
  async #judgeNeed(image: string, registry: string, entries: readonly LoginEntry[]): Promise<string | undefined> {
    const anonymous = this.#silentRegistries.has(registry) ? "unknown" : await askRegistry(image, []);
    if (anonymous === "given") return undefined;
    if (anonymous === "unknown") {
      this.#silentRegistries.add(registry);
      // Most people with a login for Docker Hub run public images.
      return registry === "docker.io" ? undefined : "may need a login";
    }
    const secret = toLoginSecret(await readLogin(registry, entries), "default");
    return (await askRegistry(image, [secret])) === "given" ? "needs a login" : undefined;
  }

  #warnOfFile(path: string): void {
    if (!this.#unreadableFiles.has(path))
      this.#warn(`${path} is damaged, so its logins are not offered: correct or delete it`);
    this.#unreadableFiles.add(path);
  }

  #warn(text: string): void {
    this.#session.io.err(`Warning: ${text}\n`);
  }
}

function findPodSpec(spec: unknown): unknown {
  const template = isPlainObject(spec) ? (spec["template"] ?? spec["jobTemplate"]) : undefined;
  return isPlainObject(template) ? findPodSpec(template["spec"]) : spec;
}

/** Asks for the image's manifest, with the certificates and the insecure registries of this machine's engine. */
async function askRegistry(image: string, secrets: readonly Secret[]): Promise<Answer> {
  const { readEngineNetwork } = await import("./engine-network.ts");
  const { registryRepository } = await import("./registry-repository.ts");
  const signal = AbortSignal.timeout(answerMsMax);
  const ask = async () => {
    // The proxy of Docker Desktop exists only within its virtual machine.
    const network = { ...(await readEngineNetwork(engineSocketPath(process.env))), mirrors: [], proxies: ownProxies() };
    const repository = registryRepository(
      image,
      (name) => pullCredentials(name, secrets),
      { mirrors: new Map() },
      network,
    );
    await repository.resolve(splitImageName(image).version, signal);
  };
  return untilAborted(ask(), signal).then(
    (): Answer => "given",
    (thrown: unknown) =>
      thrown instanceof StatusError && [401, 403, 404].includes(thrown.status) ? "refused" : "unknown",
  );
}
