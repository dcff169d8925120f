/** The managers of an object's fields, read from `metadata.managedFields` and written back. */
import type { FieldSet } from "./field-set.ts";
import { entryOfFields, entryOfText, fieldsOfEntry, type ManagedFieldsEntry } from "./fields-entry.ts";

export type Operation = "Apply" | "Update";

/** The identity of a manager of an object. */
export interface ManagerKey {
  readonly manager: string;
  readonly operation: Operation;
  readonly apiVersion: string;
  /** The subresource that was written, such as `status`; empty for the object itself. */
  readonly subresource: string;
}

export interface Manager extends ManagerKey {
  readonly time: string | undefined;
  readonly fields: FieldSet;
  /** The entry that this manager was read from; dropped when the manager changes. */
  readonly entry?: ManagedFieldsEntry | undefined;
}

/** Formats the manager's name for a conflict message. */
export function managerText({ manager, operation, apiVersion, subresource }: ManagerKey): string {
  const name = JSON.stringify(manager);
  const where = subresource === "" ? name : `${name} with subresource ${JSON.stringify(subresource)}`;
  return operation === "Update" ? `${where} using ${apiVersion}` : where;
}

/** Compares two managers. Apply ignores the API version: a manifest may move from `autoscaling/v1` to `autoscaling/v2`. */
export function isSameManager(one: ManagerKey, other: ManagerKey): boolean {
  return (
    one.manager === other.manager &&
    one.operation === other.operation &&
    (one.operation === "Apply" || one.apiVersion === other.apiVersion) &&
    one.subresource === other.subresource
  );
}

/** Parses `managedFields` entries. Returns undefined if any entry is invalid. */
export function readManagers(entries: readonly ManagedFieldsEntry[]): readonly Manager[] | undefined {
  const managers: Manager[] = [];
  for (const entry of entries) {
    const { manager = "", operation, apiVersion, subresource = "", time, fieldsType = "FieldsV1" } = entry;
    const fields = fieldsOfEntry(entry);
    const isSound = (operation === "Apply" || operation === "Update") && apiVersion !== undefined;
    if (!isSound || fieldsType !== "FieldsV1" || fields === undefined) return undefined;
    if (fields.size > 0) managers.push({ manager, operation, apiVersion, subresource, time, fields, entry });
  }
  return managers;
}

/** Converts managers to entries in Kubernetes' order: appliers first, then by time. */
export function writeManagers(managers: readonly Manager[]): ManagedFieldsEntry[] {
  return [...managers].sort(compareManagers).map(writeManager);
}

/** Builds the `managedFields` entry for the creator of a new object. `text` is its encoded field set. */
export function writeCreator(key: ManagerKey, time: string, text: string): ManagedFieldsEntry {
  return entryOfText(entryHeader(key, time), text);
}

function writeManager({ time, fields, entry, ...key }: Manager): ManagedFieldsEntry {
  return entry ?? entryOfFields(entryHeader(key, time), fields);
}

function entryHeader({ manager, operation, apiVersion, subresource }: ManagerKey, time: string | undefined) {
  return {
    manager,
    operation,
    apiVersion,
    ...(time !== undefined && { time }),
    ...(subresource !== "" && { subresource }),
  };
}

function compareManagers(one: Manager, other: Manager): number {
  return (
    compareText(one.operation, other.operation) ||
    compareText(one.time ?? "", other.time ?? "") ||
    compareText(one.manager, other.manager) ||
    compareText(one.subresource, other.subresource)
  );
}

function compareText(one: string, other: string): number {
  return one < other ? -1 : one > other ? 1 : 0;
}
