/** Reads and changes RoleBindings and ClusterRoleBindings. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import type { SendRequest } from "#api/send-request.ts";
import { deleteStored } from "./stored-objects.ts";

export const rbacVersion = "rbac.authorization.k8s.io/v1";

export interface Subject {
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string | undefined;
}

export interface HeldRole {
  readonly kind: string;
  readonly name: string;
  /** Limits the role to one namespace. */
  readonly namespace?: string | undefined;
}

const text = z.string().optional();
/** Unknown fields are kept, because a changed binding is written back as a whole. */
const bindingSchema = z.looseObject({
  metadata: z.looseObject({
    name: z.string(),
    namespace: text,
    uid: text,
    labels: z.record(z.string(), z.string()).optional(),
  }),
  roleRef: z.looseObject({ kind: z.string(), name: z.string() }),
  subjects: z.array(z.looseObject({ kind: z.string(), name: z.string(), namespace: text })).default([]),
});
export type Binding = z.infer<typeof bindingSchema>;

export async function listBindings(send: SendRequest, labelSelector?: string): Promise<readonly Binding[]> {
  const query = labelSelector === undefined ? {} : { labelSelector };
  const list = async (resource: string) => {
    const body = await send({ method: "GET", path: apiPath({ resource }), query });
    return z.object({ items: z.array(bindingSchema) }).parse(body).items;
  };
  return [...(await list("clusterrolebindings")), ...(await list("rolebindings"))];
}

export function findRoles(bindings: readonly Binding[], ...subjects: readonly Subject[]): readonly HeldRole[] {
  return bindings
    .filter((binding) => subjects.some((subject) => bindsSubject(binding, subject)))
    .map(({ roleRef: { kind, name }, metadata: { namespace } }) => ({ kind, name, namespace }));
}

/** Takes the subject out of all bindings. Other subjects keep their roles. */
export async function removeSubject(send: SendRequest, bindings: readonly Binding[], subject: Subject): Promise<void> {
  for (const binding of bindings.filter((each) => bindsSubject(each, subject))) {
    const subjects = binding.subjects.filter((each) => !matchesSubject(binding, each, subject));
    await send({ method: "PUT", path: buildBindingPath(binding), body: { ...binding, subjects } });
  }
}

export function removeBinding(send: SendRequest, binding: Binding): Promise<void> {
  return deleteStored(send, buildBindingPath(binding), binding.metadata.uid);
}

/** The path of a namespace's RoleBindings, or without a namespace of the ClusterRoleBindings. */
export function buildBindingsPath(namespace: string | undefined): string {
  return apiPath({ resource: namespace === undefined ? "clusterrolebindings" : "rolebindings", namespace });
}

function buildBindingPath({ metadata: { namespace, name } }: Binding): string {
  return `${buildBindingsPath(namespace)}/${encodeURIComponent(name)}`;
}

function bindsSubject(binding: Binding, subject: Subject): boolean {
  return binding.subjects.some((each) => matchesSubject(binding, each, subject));
}

function matchesSubject({ metadata }: Binding, { kind, name, namespace }: Subject, wanted: Subject): boolean {
  if (kind !== wanted.kind || name !== wanted.name) return false;
  return kind !== "ServiceAccount" || (namespace || metadata.namespace) === wanted.namespace;
}
