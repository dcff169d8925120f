// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the variables of Compose and of shells
import { expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { checkForm } from "../check-form.ts";
import { noHeldPorts } from "../choose-ports.ts";
import { emptyImageForm } from "../image-form.ts";
import { writeCompose } from "../write-compose.ts";
import { readDockerRun } from "./read-docker-run.ts";

function convert(line: string) {
  const form = { ...emptyImageForm, ...readDockerRun(line).fields };
  const { compose, secrets } = writeCompose(
    checkForm(form, { heldPorts: noHeldPorts, heldNames: new Map(), boards: undefined }),
  );
  return converted({ "compose.yaml": compose, "secrets.env": secrets }, { namespace: "default" });
}

it.each([
  "docker run -d -p 1880:1880 -v red_data:/data --name my_red nodered/node-red",
  "$ sudo -E docker container run --rm -dp1880:1880 --volume=red_data:/data:Z --name=my_red nodered/node-red # go",
  "# podman run -p=1880:1880/tcp --mount source=red_data,target=/data --name 'my_red' \"nodered/node-red\"",
  "\ufeffdocker run \\\r\n  -p 1880:1880 \\  \r\n  # its data\r\n  -v red_data:/data `#optional` \\ # why\r\n --name my_red\\\r\n nodered/node-red\r\n",
  "PS C:\\Users\\me> docker run `\n -p 1880:1880 `\n -v red_data:/data `\n --name my_red nodered/node-red",
  "docker.exe run ^\r\n -p 1880:1880 ^\r\n -v red_data:/data --name my_red ^\r\n nodered/node-red",
  "```sh\n# Start it\ndocker run \\ -p\u00a01880:1880 \\ -v red_data:/data --name my_red --restart=always nodered/node-red\n```",
])("reads %j", (line) => {
  expect(readDockerRun(line)).toMatchObject({
    fields: {
      image: "nodered/node-red",
      name: "my-red",
      ports: [{ port: "1880", lanPort: "1880", protocol: "TCP" }],
      folders: [{ source: "red_data", path: "/data" }],
      command: "",
      more: "",
    },
    notes: [],
  });
});

it("passes on rights, devices and limits, and keeps a password secret", () => {
  const { template, find, notes } = convert(
    `docker run -itd --privileged --cap-add NET_ADMIN -u 1000:1000 -m 64m
    --network host -p 8123:8123 --device /dev/ttyUSB0:/dev/ttyZ -v /etc/localtime:/etc/localtime:ro --init=false
    -e TZ=Europe/Berlin -e "DB_PASSWORD=a b\\"c" -e 'PRICE=$5' --ulimit nofile=1024:2048 --log-opt max-size=1m
    --health-cmd 'test -e /ok' --entrypoint /bin/sh home:1 -c 'echo $A; sleep 9'`.replaceAll("\n", " \\\n"),
  );
  expect(template("home").spec).toMatchObject({ hostNetwork: true });
  expect(template("home").spec.containers[0]).toMatchObject({
    ports: [{ containerPort: 8123 }],
    tty: true,
    securityContext: { privileged: true, runAsUser: 1000, capabilities: { add: ["NET_ADMIN"] } },
    resources: { limits: { memory: "64Mi" } },
    volumeMounts: [{ mountPath: "/etc/localtime", readOnly: true }],
  });
  expect(find("Device", "default-home-ttyusb0").spec.path).toBe("/dev/ttyUSB0");
  const values = Object.values<string>(find("Secret", "home-environment").data).map(atob);
  expect(values).toEqual(["Europe/Berlin", 'a b"c', "$5", "/bin/sh", "-c", "echo $A; sleep 9", "test -e /ok"]);
  expect(notes).toEqual([]);
});

it.each([
  "$(pwd)/d",
  '"$PWD"/d',
  "${PWD}",
  "`pwd`/d",
  "./d",
  "~/d",
  "%cd%\\d",
  "C:\\Users\\d",
  "/path/to/d",
  "<your-folder>",
])("gives the folder %s a volume", (source) => {
  const { fields, notes } = readDockerRun(`docker run -v ${source}:/data db`);
  expect(fields.folders).toEqual([{ source: "db-data", path: "/data", gibibytes: "" }]);
  expect(notes).toEqual([expect.stringContaining("so /data gets a volume")]);
});

it.each([
  ["docker run --gpus all web", "--gpus is left out"],
  ["docker run --env-file .env web", "--env-file is left out"],
  ["docker run --net=proxy web", "--network is left out"],
  ["docker run -P web", "--publish-all is left out"],
  ["docker run --constructor x web", "--constructor is left out: the form has no"],
  ["docker run -e TOKEN web", "takes TOKEN from the shell"],
  ["docker run -e ID=$(id -u) web", "A shell would replace"],
  ["docker run -v ./web.conf:/etc/web.conf web", "The file ./web.conf is left out"],
  ["docker run --mount type=volume,dst=/d,volume-driver=x web", "volume-driver of --mount"],
  ["docker volume create data && docker run web", 'not "docker volume …"'],
  ["docker run web; echo done", 'not "echo done …"'],
  ["export_it=hunter2\ndocker run web", 'not "export_it= …"'],
  ["docker run -p 80:80 web", "Port 80 of the boards"],
])("names what it cannot express of %j", (line, note) => {
  const { fields, notes } = readDockerRun(line);
  expect([fields.image, fields.command, notes]).toEqual(["web", "", [expect.stringContaining(note)]]);
  expect(fields.ports.map(({ lanPort }) => lanPort)).not.toContain("80");
});

it("never creates the path of --mount, as Docker does not", () => {
  const line = "docker run --name kiosk --mount type=bind,src=/run/wayland-0,dst=/wayland-0,ro -v /run/a:/a kiosk";
  const { metadata, spec } = convert(line).template("kiosk");
  expect(metadata.annotations["bramble.io/required-paths"]).toBe("wayland-0");
  expect(spec.containers[0].volumeMounts).toContainEqual({
    name: "wayland-0",
    mountPath: "/wayland-0",
    readOnly: true,
  });
});

it("gives Swarm's templates their values", () => {
  const line = "docker run --name meter -h '{{.Node.Hostname}}' -e ID={{.Node.Hostname}} meter";
  const { metadata, spec } = convert(line).template("meter");
  expect(readDockerRun(line).notes).toEqual([]);
  expect(metadata.annotations["bramble.io/hostname"]).toBe("$(BRAMBLE_BOARD_NAME)");
  expect(spec.containers[0].env).toEqual([{ name: "ID", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }]);
});

it.each([
  ["", "no command that begins with docker run"],
  ["docker compose up", "no command that begins with docker run"],
  ["docker run -d -p 80:80", "names no image"],
  ["docker run -e", "--env has no value"],
  ["docker run -x web", "no option -x"],
  ["docker run -e 'A=b web", "not closed"],
  [`docker run ${"a".repeat(20_000)}`, "more than 20000 characters"],
])("refuses the text %#", (line, message) => {
  expect(() => readDockerRun(line)).toThrow(message);
});
