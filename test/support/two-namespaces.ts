/** A fleet with the real API server, controllers and slices, in which a user has `admin` in `team` and no right in `shop`. */
import { expect } from "vitest";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import type { ExtensionOptions, Loose, LooseReply } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";

type Method = "GET" | "POST" | "PATCH";
type Send = (method: Method, path: string, body?: object) => Promise<LooseReply>;

const mergePatch = "application/merge-patch+json";

/** One person's requests, for objects in one namespace. */
export class Tenant {
  readonly namespace: string;
  readonly #send: Send;

  constructor(namespace: string, send: Send) {
    this.namespace = namespace;
    this.#send = send;
  }

  /** The same person, in another namespace. */
  in(namespace: string): Tenant {
    return new Tenant(namespace, this.#send);
  }

  tryCreate(kind: string, name: string, { metadata, ...fields }: Loose = {}): Promise<LooseReply> {
    return this.#send("POST", this.#path(kind), { metadata: { name, ...metadata }, ...fields });
  }

  tryPatch(kind: string, name: string, patch: object): Promise<LooseReply> {
    return this.#send("PATCH", `${this.#path(kind)}/${name}`, patch);
  }

  async create(kind: string, name: string, fields?: object): Promise<Loose> {
    return accepted(await this.tryCreate(kind, name, fields));
  }

  async patch(kind: string, name: string, patch: object): Promise<Loose> {
    return accepted(await this.tryPatch(kind, name, patch));
  }

  async find(kind: string, name: string): Promise<Loose> {
    const reply = await this.#send("GET", `${this.#path(kind)}/${name}`);
    return reply.status === 404 ? undefined : accepted(reply);
  }

  async list(kind: string): Promise<Loose[]> {
    return accepted(await this.#send("GET", this.#path(kind))).items;
  }

  /** The reasons and messages of the object's events. */
  async events(name: string): Promise<string> {
    const own = (await this.list("Event")).filter(({ involvedObject }) => involvedObject.name === name);
    return own.map(({ reason, message }) => `${reason}: ${message}`).join("\n");
  }

  #path(kind: string): string {
    const resource = builtInKinds.stored.find((each) => each.kind === kind);
    if (resource === undefined) throw new Error(`there is no kind ${kind}`);
    const { group, version, namespaced, plural } = resource;
    const base = group === "" ? `/api/${version}` : `/apis/${group}/${version}`;
    return `${base}${namespaced ? `/namespaces/${this.namespace}` : ""}/${plural}`;
  }
}

function accepted({ status, body }: LooseReply): Loose {
  expect(status, body.message).toBeLessThan(300);
  return body;
}

export interface TwoNamespaces {
  readonly fleet: SmallFleet;
  /** The fleet's administrator, in `shop`. */
  readonly shop: Tenant;
  /** The user, in `team`. */
  readonly team: Tenant;
}

export async function startTwoNamespaces(options?: ExtensionOptions): Promise<TwoNamespaces> {
  const fleet = await SmallFleet.start(["b1"], undefined, options);
  const user = accountTransport(fleet.test.api, { namespace: "team", name: "user" });
  const typeOf = (method: Method) => (method === "PATCH" ? mergePatch : "application/json");
  const shop = new Tenant("shop", (method, path, body) => fleet.test.send(method, path, body, typeOf(method)));
  const team = new Tenant("team", (method, path, body) =>
    user.request({ method, path, query: {}, contentType: typeOf(method), ...(body && { body }) }),
  );
  await shop.create("Namespace", "shop");
  await shop.create("Namespace", "team", {
    metadata: { labels: { "pod-security.kubernetes.io/enforce": "baseline" } },
  });
  await shop.in("team").create("RoleBinding", "user", {
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "admin" },
    subjects: [{ kind: "ServiceAccount", namespace: "team", name: "user" }],
  });
  const isReady = async () => (await team.tryCreate("ServiceAccount", "user")).status === 201;
  await fleet.until("the roles are aggregated", isReady);
  await fleet.until("the board has joined", async () => (await shop.find("Node", "b1")) !== undefined);
  return { fleet, shop, team };
}
