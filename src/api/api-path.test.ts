import { expect, test } from "vitest";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { apiPath, pathOfObject } from "./api-path.ts";
import { objectPath } from "./resource-path.ts";

test("every stored kind has the path by its name that it has by its schema", () => {
  const metadata = { namespace: "home", name: "web" };

  const paths = builtInKinds.stored.map(({ kind }) => pathOfObject({ kind, metadata }));

  expect(paths).toEqual(builtInKinds.stored.map((resource) => objectPath(resource, metadata)));
});

test("a place without a name is a list, and no name leaves its segment", () => {
  expect(apiPath({ resource: "pods" })).toBe("/api/v1/pods");
  expect(apiPath({ resource: "jobs", namespace: "home" })).toBe("/apis/batch/v1/namespaces/home/jobs");
  expect(apiPath({ resource: "a/b", namespace: "c?", name: "d#" }, "log")).toBe(
    "/apis/bramble.io/v1/namespaces/c%3F/a%2Fb/d%23/log",
  );
});
