import { expect, it } from "vitest";
import { fullImageName } from "./image-name.ts";

it.each([
  ["nginx", "docker.io/library/nginx:latest"],
  ["docker.io/library/nginx:latest", "docker.io/library/nginx:latest"],
  ["bramble/hello:1", "docker.io/bramble/hello:1"],
  ["localhost/tool", "localhost/tool:latest"],
  ["registry.home:5000/tool:2", "registry.home:5000/tool:2"],
  ["192.168.1.5:5000/farm/tool:2", "192.168.1.5:5000/farm/tool:2"],
  ["nginx:1.27@sha256:ab", "docker.io/library/nginx@sha256:ab"],
])("%s is %s", (reference, name) => {
  expect(fullImageName(reference)).toBe(name);
});
