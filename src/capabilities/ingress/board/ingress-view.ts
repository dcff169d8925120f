/** Collects a board's Ingresses, Services and certificates, and computes the desired state of its proxy. */

import { hostPortsOf } from "#api/kinds/host-ports.ts";
import { type Ingress, ingressResource } from "#api/kinds/networking/ingress.ts";
import { type IngressClass, ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { type Node, nodeSchema } from "#api/kinds/node.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { secretSchema } from "#api/kinds/secret.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { BoardService, BoardServiceChange } from "#api/services/board-service.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import type { FleetChange } from "#protocol/fleet-part.ts";
import { withoutYieldedHosts } from "../contract/board-hosts.ts";
import {
  compareOldestFirst,
  findIngressClass,
  ingressServiceKey,
  isOwnClass,
  servedIngresses,
} from "../contract/ingress-class.ts";
import { certificateSecrets, ingressKey, secretsOfIngress } from "../contract/ingress-routes.ts";
import { chooseAnnouncedNames, listLocalNames } from "../contract/local-names.ts";
import type { SecretData } from "./proxy-plan.ts";
import { type ProxyPlan, planProxy } from "./proxy-plan.ts";

export interface WantedProxy {
  /** The `<namespace>/<name>` of each Ingress, oldest first. */
  readonly ingresses: readonly string[];
  /** Returns the proxy's plan without these Ingresses. */
  readonly planWithout: (leftOut: ReadonlySet<string>) => ProxyPlan;
  /** The certificates, keyed by the `<namespace>/<name>` of their Secrets. */
  readonly certificates: ReadonlyMap<string, SecretData>;
  /** Ports that the board forwards to pods, with their owners. The proxy would get no traffic on them. */
  readonly forwarded: ReadonlyMap<number, string>;
}

/** A host in `.local`. */
export interface LocalSite {
  readonly name: string;
  readonly namespace?: string | undefined;
  readonly hasTls: boolean;
  /** The address on the LAN that passes from board to board, if the class has one. */
  readonly sharedAddress: string | undefined;
}

interface OwnBoard {
  readonly node: string;
  readonly address: string;
  /** The machine's own name, which may differ from the Node's. */
  readonly hostName?: string;
}

export class IngressView {
  readonly #node: string;
  readonly #address: string;
  readonly #hostName: string;
  /** The Ingresses, keyed by `sliceKey`. */
  readonly #ingresses = new Map<string, Ingress>();
  readonly #classes = new Map<string, IngressClass>();
  readonly #services = new Map<string, BoardService>();
  #slice: readonly SliceObject[] = [];

  constructor({ node, address, hostName = node }: OwnBoard) {
    this.#node = node;
    this.#address = address;
    this.#hostName = hostName;
  }

  /** Returns whether the change concerns Ingresses. */
  fleetChanged({ upserts, removes }: FleetChange): boolean {
    const isTouched = [
      ...removes.flatMap((key) => [this.#ingresses.delete(key), this.#classes.delete(key)]),
      ...upserts.map((object) => storeIfOfKind(object, ingressResource, this.#ingresses)),
      ...upserts.map((object) => storeIfOfKind(object, ingressClassResource, this.#classes)),
    ];
    return isTouched.includes(true);
  }

  servicesChanged({ upserts, removes }: BoardServiceChange): void {
    for (const key of removes) this.#services.delete(key);
    for (const service of upserts) this.#services.set(`${service.namespace}/${service.name}`, service);
  }

  /** Replaces the stored slice. `objects` is the whole slice, not a change. */
  sliceChanged(objects: readonly SliceObject[]): void {
    this.#slice = objects;
  }

  get node(): Node | undefined {
    const own = this.#slice.find(({ kind, metadata }) => kind === "Node" && metadata.name === this.#node);
    return nodeSchema.safeParse(own).data;
  }

  /** The Ingresses that this board serves, the oldest first. */
  get served(): readonly Ingress[] {
    if (this.#ingresses.size === 0) return [];
    const nodes = this.#slice.flatMap(({ kind, metadata }) => (kind === "Node" ? metadata.name : []));
    const boards = [this.#hostName, ...nodes];
    return this.#listWithAllHosts().map((ingress) => withoutYieldedHosts(ingress, boards));
  }

  #listWithAllHosts(): readonly Ingress[] {
    if (this.#ingresses.size === 0) return [];
    return servedIngresses(this.node?.metadata.labels, this.#ingresses.values(), Array.from(this.#classes.values()));
  }

  /** The sites within the limit of their namespace. Those with a board's name are included, to be reported as taken. */
  get localSites(): readonly LocalSite[] {
    const classes = Array.from(this.#classes.values());
    // Counts the Ingresses of other boards too, as the leader does.
    const ofFleet = [...this.#ingresses.values()].filter((each) => isOwnClass(findIngressClass(each, classes)));
    const isAnnounced = chooseAnnouncedNames(ofFleet.sort(compareOldestFirst));
    return this.#listWithAllHosts().flatMap((ingress) =>
      listLocalNames(ingress)
        .filter((name) => isAnnounced(ingress, name))
        .map((name) => {
          const service = this.#services.get(
            ingressServiceKey(findIngressClass(ingress, classes)?.metadata.name ?? ""),
          );
          const sharedAddress = service?.endpoints.some(({ ready }) => ready) ? service.lan?.address : undefined;
          return {
            name,
            namespace: ingress.metadata.namespace,
            hasTls: (ingress.spec.tls ?? []).length > 0,
            sharedAddress,
          };
        }),
    );
  }

  /** The desired state of the proxy; undefined if the board serves no Ingress. */
  get wanted(): WantedProxy | undefined {
    const { served } = this;
    if (served.length === 0) return undefined;
    const needed = new Set(served.flatMap(secretsOfIngress));
    const certified = new Set(served.flatMap(certificateSecrets));
    const held = this.#slice.flatMap((object): readonly [string, SecretData][] => {
      const key = `${object.metadata.namespace}/${object.metadata.name}`;
      if (object.kind !== "Secret" || !needed.has(key)) return [];
      return [[key, secretSchema.safeParse(object).data?.data ?? {}]];
    });
    const classes = Array.from(this.#classes.values());
    const sources = { services: new Map(this.#services), classes, secrets: new Map(held) };
    return {
      ingresses: served.map(ingressKey),
      planWithout: (leftOut) => planProxy(served, sources, leftOut),
      certificates: new Map(held.filter(([key]) => certified.has(key))),
      forwarded: new Map([...this.#listPodHostPorts(), ...this.#listServicePorts()]),
    };
  }

  #listPodHostPorts(): readonly [number, string][] {
    return this.#slice.flatMap((object) => {
      const pod = object.kind === "Pod" ? podSchema.safeParse(object).data : undefined;
      if (pod?.spec.nodeName !== this.#node) return [];
      const name = `Pod ${pod.metadata.namespace}/${pod.metadata.name}`;
      return hostPortsOf(pod).flatMap(({ protocol, port, address }): [number, string][] =>
        // A port at another address, such as localhost, takes none of the proxy's clients.
        protocol === "TCP" && (address ?? this.#address) === this.#address ? [[port, name]] : [],
      );
    });
  }

  #listServicePorts(): readonly [number, string][] {
    return Array.from(this.#services.values()).flatMap(({ namespace, name, ports, loadBalancerIPs, externalIPs }) =>
      [...loadBalancerIPs, ...externalIPs].includes(this.#address)
        ? ports.flatMap(({ protocol, port }): [number, string][] =>
            protocol === "TCP" ? [[port, `Service ${namespace}/${name}`]] : [],
          )
        : [],
    );
  }
}

/** Stores `object` if it has the resource's kind, and returns whether it has. An invalid object is skipped. */
function storeIfOfKind<T extends ApiObject>(
  object: SliceObject,
  { kind, schema }: Resource<T>,
  held: Map<string, T>,
): boolean {
  if (object.kind !== kind) return false;
  const parsed = schema.safeParse(object).data;
  if (parsed === undefined) held.delete(sliceKey(object));
  else held.set(sliceKey(object), parsed);
  return true;
}
