import { expect, it } from "vitest";
import { z } from "zod";
import { objectSchema } from "#api/custom/object-schema.ts";
import { defineResource } from "#api/define-resource.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import { documentBytes, documentText, type KeptDocument } from "../http/kept-document.ts";
import { OpenApiDocuments } from "./openapi-documents.ts";

const builtIn: readonly AnyResource[] = [configMapResource, deploymentResource];
const built = await new OpenApiDocuments(builtIn, [], new Map()).buildAll();

function customKind(group: string, kind: string): AnyResource {
  const names = { group, version: "v1", kind };
  const resource = defineResource<ApiObject>({
    ...names,
    plural: `${kind.toLowerCase()}s`,
    namespaced: true,
    schema: objectSchema(names, { type: "object" }),
    columns: [],
    validate: () => [],
  });
  return { ...resource, isCustom: true };
}

const lion = customKind("zoo.example.com", "Lion");
const tiger = customKind("zoo.example.com", "Tiger");
const cow = customKind("farm.example.com", "Cow");
const zoo = "apis/zoo.example.com/v1";
const farm = "apis/farm.example.com/v1";

/** The documents of a bundled program, and the names of the prebuilt ones that it has loaded. */
function open(custom: readonly AnyResource[], former?: OpenApiDocuments) {
  const loaded: string[] = [];
  const prebuilt = new Map(
    Array.from(built, ([name, document]) => {
      const load = async () => {
        loaded.push(name);
        return document;
      };
      return [name, { hash: document.hash, load }];
    }),
  );
  return { documents: new OpenApiDocuments([...builtIn, ...custom], [], prebuilt, former), loaded };
}

async function pathsOf(document: KeptDocument | undefined): Promise<string[]> {
  const text = document === undefined ? "" : await documentText(document);
  return Object.keys(z.object({ paths: z.looseObject({}) }).parse(JSON.parse(text)).paths);
}

it("loads a prebuilt document only when it is requested, also beside custom kinds", async () => {
  const { documents, loaded } = open([lion]);
  expect(await pathsOf(await documents.v3Index())).toEqual(["api/v1", "apis/apps/v1", zoo]);
  expect(loaded).toEqual([]);
  expect(await documents.v3("apis/apps/v1")).toBe(built.get("apis/apps/v1"));
  expect(loaded).toEqual(["apis/apps/v1"]);
});

it("builds only the group version again whose kinds have changed", async () => {
  const first = open([lion, cow]).documents;
  await first.v3Index();
  const added = open([lion, tiger, cow], first).documents;
  expect(await added.v3(farm)).toBe(await first.v3(farm));
  expect(await pathsOf(await added.v3(zoo))).toContain(`/${zoo}/tigers`);
  const replaced = open([lion, customKind("zoo.example.com", "Bear")], added).documents;
  expect(await pathsOf(await replaced.v3(zoo))).not.toContain(`/${zoo}/tigers`);
  expect(await replaced.v3(farm)).toBeUndefined();
});

it("adds a custom kind to a built-in group version", async () => {
  const { documents } = open([customKind("apps", "Lion")]);
  expect(await pathsOf(await documents.v3("apis/apps/v1"))).toEqual(
    expect.arrayContaining(["/apis/apps/v1/lions", "/apis/apps/v1/deployments"]),
  );
});

it("adds custom kinds to both forms of v2, without repeating what they share with built-in kinds", async () => {
  const { documents } = open([lion, cow]);
  expect(await pathsOf(await documents.v2())).toEqual(
    expect.arrayContaining(["/api/v1/configmaps", `/${zoo}/lions`, `/${farm}/cows`]),
  );
  const encoded = (await documentBytes(await documents.protobuf())).toString("latin1");
  const timesDefined = (name: string) => encoded.split(`\n${String.fromCharCode(name.length)}${name}\x12`).length - 1;
  const names = [
    "com.example.zoo.v1.Lion",
    "com.example.farm.v1.Cow",
    "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta",
  ];
  expect(names.map(timesDefined)).toEqual([1, 1, 1]);
});
