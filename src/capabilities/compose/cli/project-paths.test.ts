import { expect, it } from "vitest";
import { toProjectPath, toSystemPath } from "./project-paths.ts";

it.each([
  ["C:\\Users\\me\\my shop", "/C:/Users/me/my shop"],
  ["d:\\", "/d:"],
  ["\\\\wsl$\\Debian\\shop", "/UNC/wsl$/Debian/shop"],
])("on Windows, %s is %s in a project", (system, project) => {
  expect(toProjectPath(system, "win32")).toBe(project);
  expect(toSystemPath(project, "win32")).toBe(system);
});

it("other paths stay as they are", () => {
  expect(toSystemPath("https://example.org/shop.git", "win32")).toBe("https://example.org/shop.git");
  expect([toProjectPath("/a\\b", "darwin"), toSystemPath("/C:/a", "darwin")]).toEqual(["/a\\b", "/C:/a"]);
});
