import { expect, it } from "vitest";
import { projectPath, systemPath } from "./project-paths.ts";

it.each([
  ["C:\\Users\\me\\my shop", "/C:/Users/me/my shop"],
  ["d:\\", "/d:"],
  ["\\\\wsl$\\Debian\\shop", "/UNC/wsl$/Debian/shop"],
])("on Windows, %s is %s in a project", (system, project) => {
  expect(projectPath(system, "win32")).toBe(project);
  expect(systemPath(project, "win32")).toBe(system);
});

it("other paths stay as they are", () => {
  expect(systemPath("https://example.org/shop.git", "win32")).toBe("https://example.org/shop.git");
  expect([projectPath("/a\\b", "darwin"), systemPath("/C:/a", "darwin")]).toEqual(["/a\\b", "/C:/a"]);
});
