/** The API's verbs, and the subresources of objects with the verbs that each serves. Discovery lists them. */
export type Verb = "create" | "delete" | "deletecollection" | "get" | "list" | "patch" | "update" | "watch";

interface SubresourceEntry {
  readonly verbs: readonly Verb[];
  /** The kind of the request and response bodies. Defaults to the resource's own kind. */
  readonly kind?: string;
  /** The group of `kind`, if its group and version differ from the resource's. */
  readonly group?: string;
  readonly version?: string;
}

const streamVerbs: readonly Verb[] = ["create", "get"];
const statusVerbs: readonly Verb[] = ["get", "patch", "update"];

const subresourceEntries = {
  approval: { verbs: statusVerbs },
  attach: { verbs: streamVerbs, kind: "PodAttachOptions" },
  binding: { verbs: ["create"], kind: "Binding" },
  ephemeralcontainers: { verbs: statusVerbs },
  eviction: { verbs: ["create"], kind: "Eviction", group: "policy", version: "v1" },
  exec: { verbs: streamVerbs, kind: "PodExecOptions" },
  finalize: { verbs: ["update"] },
  log: { verbs: ["get"] },
  portforward: { verbs: streamVerbs, kind: "PodPortForwardOptions" },
  proxy: { verbs: ["create", "delete", "get", "patch", "update"] },
  resize: { verbs: statusVerbs },
  scale: { verbs: statusVerbs, kind: "Scale", group: "autoscaling", version: "v1" },
  status: { verbs: statusVerbs },
  token: { verbs: ["create"], kind: "TokenRequest", group: "authentication.k8s.io", version: "v1" },
} as const satisfies Readonly<Record<string, SubresourceEntry>>;

export type Subresource = keyof typeof subresourceEntries;

export function subresourceEntry(subresource: Subresource, ownKind: string): SubresourceEntry & { kind: string } {
  const entry: SubresourceEntry = subresourceEntries[subresource];
  // The proxy subresource has one kind per resource, such as PodProxyOptions.
  const kind = subresource === "proxy" ? `${ownKind}ProxyOptions` : (entry.kind ?? ownKind);
  return { ...entry, kind };
}
