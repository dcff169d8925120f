/** Reads and deletes the ServiceAccounts and Secrets behind credentials. Only the fields that are needed are parsed. */
import { z } from "zod";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";

export const accountKind = { group: "", version: "v1", plural: "serviceaccounts" };
export const secretKind = { group: "", version: "v1", plural: "secrets" };

const texts = z.record(z.string(), z.string()).default({});
const objectSchema = z.object({
  metadata: z.object({
    namespace: z.string(),
    name: z.string(),
    uid: z.string().optional(),
    creationTimestamp: z.string().optional(),
    labels: texts,
    annotations: texts,
    finalizers: z.array(z.string()).default([]),
  }),
  data: texts,
});
export type StoredObject = z.infer<typeof objectSchema>;

export async function listStored(
  send: SendRequest,
  path: string,
  query: Readonly<Record<string, string>>,
): Promise<readonly StoredObject[]> {
  return z.object({ items: z.array(objectSchema) }).parse(await send({ method: "GET", path, query })).items;
}

/** Resolves with undefined if the object does not exist. */
export function findStored(send: SendRequest, path: string): Promise<StoredObject | undefined> {
  return send({ method: "GET", path }).then((body) => objectSchema.parse(body), ignoreStatus(httpStatus.notFound));
}

/** Deletes the object, unless it is gone or another one has its name by now. */
export async function deleteStored(send: SendRequest, path: string, uid: string | undefined): Promise<void> {
  const body = { apiVersion: "v1", kind: "DeleteOptions", preconditions: { uid } };
  await send({ method: "DELETE", path, body }).catch(ignoreStatus(httpStatus.notFound, httpStatus.conflict));
}
