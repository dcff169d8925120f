import { expect, it } from "vitest";
import { rewriteLegacyWatch } from "./watch-path.ts";

it.each([
  ["/api/v1/watch/pods", "/api/v1/pods", undefined],
  ["/api/v1/watch/namespaces/a/pods", "/api/v1/namespaces/a/pods", undefined],
  ["/api/v1/watch/namespaces/a/pods/b", "/api/v1/namespaces/a/pods", "metadata.name=b"],
  ["/api/v1/watch/namespaces/a", "/api/v1/namespaces", "metadata.name=a"],
  ["/apis/example.com/v1/watch/lamps", "/apis/example.com/v1/lamps", undefined],
])("%s is a watch of %s", (old, path, fieldSelector) => {
  expect(rewriteLegacyWatch("GET", { path: old, query: { resourceVersion: "7" } })).toEqual({
    path,
    query: { resourceVersion: "7", watch: "true", ...(fieldSelector !== undefined && { fieldSelector }) },
  });
});

it("keeps a field selector beside the object's name", () => {
  const query = { fieldSelector: "spec.nodeName=b1" };
  expect(rewriteLegacyWatch("GET", { path: "/api/v1/watch/namespaces/a/pods/b", query })?.query).toEqual({
    watch: "true",
    fieldSelector: "spec.nodeName=b1,metadata.name=b",
  });
});

it.each([
  "/api/v1/pods",
  "/api/v1/watch",
  "/api/watch/v1/pods",
  "/apis/example.com/v1/namespaces/a/watch/b",
  "/api/v1/watch/namespaces/a/pods/b/log",
])("leaves %s", (path) => {
  expect(rewriteLegacyWatch("GET", { path, query: {} })).toBeUndefined();
});

it("leaves other methods", () => {
  expect(rewriteLegacyWatch("DELETE", { path: "/api/v1/watch/pods", query: {} })).toBeUndefined();
});
