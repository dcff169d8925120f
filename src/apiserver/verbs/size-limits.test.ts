import { expect, it } from "vitest";
import { configMapResource } from "#api/kinds/config-map.ts";
import { utf8Length } from "#lib/utf8-length.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";
import { objectKey } from "../storage/object-key.ts";

const fleet = await TestApi.open();
const home = "/api/v1/namespaces/default";
const overData = { text: "€".repeat(350_000) };
const overAnnotations = { note: "€".repeat(90_000) };

it.each(["", "a", "é", "€", "😀", "\ud83d", "\ude00é😀a"])("counts the bytes of %j", (text) => {
  expect(utf8Length(text)).toBe(Buffer.byteLength(text));
});

const template = { metadata: { annotations: overAnnotations }, spec: { containers: [{ name: "a", image: "a" }] } };

it.each([
  ["data", "configmaps", { metadata: { name: "a" }, data: overData }],
  ["annotations", "configmaps", { metadata: { name: "a", annotations: overAnnotations } }],
  ["a template's annotations", "podtemplates", { metadata: { name: "a" }, template }],
])("refuses %s with too many bytes in few characters", async (_, resource, body) => {
  const { status, body: answer } = await fleet.send("POST", `${home}/${resource}`, body);
  expect([status, answer.details.causes]).toMatchObject([422, [{ reason: "FieldValueTooLong" }]]);
});

it("accepts data of exactly the limit", async () => {
  const body = { metadata: { name: "full" }, data: { text: "é".repeat(512 * 1024) } };
  expect((await fleet.send("POST", `${home}/configmaps`, body)).status).toBe(201);
});

it("still updates such an object that an earlier release has stored", async () => {
  const { body } = await fleet.send("POST", `${home}/configmaps`, { metadata: { name: "old" } });
  const stored = { ...body, metadata: { ...body.metadata, annotations: overAnnotations }, data: overData };
  const key = objectKey(configMapResource, stored.metadata);
  await fleet.store.transact({ compares: [], mutations: [{ type: "put", key, value: JSON.stringify(stored) }] });
  const patch = { metadata: { labels: { a: "b" } } };
  const reply = await fleet.send("PATCH", `${home}/configmaps/old`, patch, "application/merge-patch+json");
  expect([reply.status, reply.body.data?.text.length]).toEqual([200, 350_000]);
});
