import { describe, expect, it } from "vitest";
import {
  buildTag,
  fullImageName,
  isImageName,
  readBuildTag,
  shortImageName,
  splitImageName,
} from "#api/rules/images/image-name.ts";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { byteText } from "#lib/byte-text.ts";
import { readImageSettings, sharesImages } from "./image-settings.ts";

const digest = `sha256:${"a".repeat(64)}`;

describe("the name of an image", () => {
  it.each(["shop", "shop:latest", "library/shop", "docker.io/shop", "index.docker.io/library/shop:latest"])(
    "%s is one image",
    (name) => {
      expect([shortImageName(fullImageName(name)), loadedImageName(name)]).toEqual([
        "shop:latest",
        loadedImageName("shop"),
      ]);
    },
  );

  it("is split, also with a port, a tag and a digest", () => {
    expect(splitImageName(`home:5000/farm/shop:1@${digest}`)).toEqual({
      registry: "home:5000",
      path: "farm/shop",
      version: digest,
    });
  });

  it.each(["", "Shop", "shop:", "-v", "shop:1/../x", "shop?x", "a b", "shop@sha256:1", `${"a".repeat(300)}:1`])(
    "%j is none",
    (name) => {
      expect(isImageName(name)).toBe(false);
    },
  );

  it("of a build is one, and tells origin and digest", () => {
    const tag = buildTag("home:5000/shop:1", "loaded", digest);
    expect([isImageName(tag), readBuildTag(tag), readBuildTag("shop:1")]).toEqual([
      true,
      { origin: "loaded", digest },
      undefined,
    ]);
  });
});

describe("the settings", () => {
  it("are read as editors save them", () => {
    const data = {
      mirrors: "\ufeff# Ours\r\nDocker.io  https://a.home:5000/hub http://b\r\n\r\n",
      downloadRate: "2 Mbit/s\r\n",
      sharingRate: "",
    };
    const mirrors = new Map([["docker.io", ["https://a.home:5000/hub", "http://b"]]]);
    expect(readImageSettings(data)).toEqual({ settings: { mirrors, downloadRate: 250_000 }, faults: [] });
  });

  it("of a board come first, unless they are wrong", () => {
    const annotations = { "bramble.io/image-download-rate": "0", "bramble.io/image-sharing-rate": "fast" };
    const { settings, faults } = readImageSettings({ downloadRate: "1MB", sharingRate: "500kB" }, annotations);
    expect([settings.downloadRate, settings.sharingRate, faults.map(({ key }) => key)]).toEqual([
      undefined,
      500_000,
      ["bramble.io/image-sharing-rate"],
    ]);
  });

  it.each([
    [{ mirrors: "docker.io mirror.home" }, "line 1: write a registry and its mirror"],
    [{ mirrors: "\ndocker.io https://me:word@mirror" }, "line 2"],
    [{ downloadRate: "2Mb" }, "such as 2Mbit or 250kB"],
    [{ mirror: "" }, "the keys are"],
  ])("%j are refused", (data, why) => {
    expect(readImageSettings(data).faults).toMatchObject([{ why: expect.stringContaining(why) }]);
  });

  it("let a metered board share only when it is told to", () => {
    const told = (text: string) => ({ "bramble.io/share-images": text });
    expect([
      sharesImages({}, true),
      sharesImages(told("True"), true),
      sharesImages({}, false),
      sharesImages(told("false"), false),
    ]).toEqual([false, true, true, false]);
  });
});

it("sizes have three digits", () => {
  expect([0, 999, 1_000, 19_340_000, 999_999, 2.1e9].map(byteText)).toEqual([
    "0 B",
    "999 B",
    "1 kB",
    "19.3 MB",
    "1 MB",
    "2.1 GB",
  ]);
});
