/** A fleet connection for commands that must survive voter restarts. */
import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { resolvePolicy } from "#capabilities/rollouts/contract/gradual-policy.ts";
import { rolloutPolicyResource } from "#capabilities/rollouts/contract/rollout-policy.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { ApiClient } from "#client/api-client.ts";
import { isAlreadyExists, isMissing } from "#client/refusal.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { poll, retry } from "#lib/poll.ts";

const askEveryMs = 500;
/** How long to wait for a voter. A fleet's only voter may have to reboot twice. */
const silenceMsMax = 1_200_000;

export class FleetSession {
  client: ApiClient;
  readonly io: CliContext;
  readonly #connect: () => Promise<ApiClient>;

  private constructor(client: ApiClient, connect: () => Promise<ApiClient>, io: CliContext) {
    this.client = client;
    this.#connect = connect;
    this.io = io;
  }

  static async open(actions: CliActions, files: AdministratorFiles, io: CliContext): Promise<FleetSession> {
    const connect = async () => new ApiClient((await actions.connect(files)).api);
    return new FleetSession(await connect(), connect, io);
  }

  /** Unlike the client's `find`, rejects if the kind is not served: a wrong server must not look like a missing object. */
  find<T extends ApiObject>(resource: Resource<T>, name: string): Promise<T | undefined> {
    return this.client.get(resource, { name }).catch((thrown: unknown) => {
      if (isMissing(thrown)) return undefined;
      throw thrown;
    });
  }

  /** Deletes the old object and creates the new one. If two commands do this at once, one of them fails. */
  async replace<T extends ApiObject>(resource: Resource<T>, before: T | undefined, next: T): Promise<T> {
    if (before !== undefined) await this.client.remove(resource, before);
    return this.client.create(resource, next).catch((cause: unknown) => {
      if (!isAlreadyExists(cause)) throw cause;
      throw new UsageError(`somebody else has just begun another ${resource.singular}: wait until it has ended`, {
        cause,
      });
    });
  }

  async requirePolicy(name: string | undefined): Promise<void> {
    if (name === undefined) return;
    if (resolvePolicy(name, await this.client.find(rolloutPolicyResource, { name })) === undefined)
      throw new UsageError(`there is no RolloutPolicy ${name}: see \`bramble get rolloutpolicies\``);
  }

  /** Reads the object repeatedly until `isOver` returns true. */
  async follow<T extends ApiObject>(
    resource: Resource<T>,
    { metadata }: T,
    isOver: (object: T) => boolean,
  ): Promise<T> {
    return poll(this.io, { everyMs: askEveryMs }, async () => {
      const object = await this.#retryWithReconnect((client) => client.find(resource, { name: metadata.name }));
      if (object === undefined || object.metadata.uid !== metadata.uid)
        throw new UsageError(`somebody else has cancelled or replaced this ${resource.singular}`);
      return isOver(object) && object;
    });
  }

  async #retryWithReconnect<T>(ask: (client: ApiClient) => Promise<T>): Promise<T> {
    let failures = 0;
    const isTemporary = (thrown: unknown) => {
      if (thrown instanceof ApiError && thrown.code < 429) return false;
      failures += 1;
      if (failures === 10) this.io.err(`waiting for a voter: ${messageOf(thrown)}\n`);
      return true;
    };
    return retry(this.io, { everyMs: 2 * askEveryMs, timeoutMs: silenceMsMax }, isTemporary, async () => {
      if (failures > 0) this.client = await this.#connect().catch(() => this.client);
      return ask(this.client);
    });
  }
}

/** Returns a function that prints a subject's line whenever that line changes. */
export function createChangePrinter(io: CliContext): (subject: string, text: string) => void {
  const printed = new Map<string, string>();
  return (subject, text) => {
    if (printed.get(subject) !== text) io.out(`${subject}: ${text}\n`);
    printed.set(subject, text);
  };
}
