// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the variables of shells
/** Lines as web pages print them. Each is read as its author means it, or the user is told the cause. */
import { expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { checkForm } from "../check-form.ts";
import { noHeldPorts } from "../choose-ports.ts";
import { emptyImageForm, type ImageForm } from "../image-form.ts";
import { readCompose } from "../read-compose.ts";
import { writeCompose } from "../write-compose.ts";
import { readDockerRun } from "./read-docker-run.ts";

const check = (fields: Partial<ImageForm>) =>
  checkForm({ ...emptyImageForm, ...fields }, { heldPorts: noHeldPorts, heldNames: new Map(), boards: undefined });
const saying = (...texts: string[]) => texts.map((text) => expect.stringContaining(text));
const listSources = ({ folders }: Pick<ImageForm, "folders">) => folders.map(({ source }) => source);
const plain = readDockerRun("docker run -d --name shop -p 8080:80 web").fields;

it.each([
  "docker run -d \\\\\n  --name shop \\\\\n  -p 8080:80\\\\\n  web",
  "docker run -d \\\n\n  --name shop \\\n\n-p 8080:80 \\\n\n  web",
  "docker run -d`\n --name shop^\n -p 8080:80 web",
  "docker run -d ` --name shop ` -p 8080:80 ^ web",
  "$ docker run -d \\\n> --name shop \\\n> -p 8080:80 web",
  "PS> docker run -d `\n>> --name shop -p 8080:80 web",
  "pi@garden:~/shop $ sudo docker run -d --name shop -p 8080:80 web",
  "[root@nas ~]# docker run -d --name shop -p 8080:80 web",
  "C:\\Users\\me>docker run -d --name shop -p 8080:80 web",
  "❯ Docker run -d --name shop -p 8080:80 web",
  "# sudo docker run -d --name shop -p 8080:80 web",
  "`docker run -d --name shop -p 8080:80 web`",
  "docker\u202frun -d --name\u2009shop\u200b -p\u30008080:80 w\u00adeb &",
  "docker run -d --privileged=False --init=0 --no-healthcheck=false --name shop -p 8080:80 web",
])("reads %j without a note", (line) => {
  expect(readDockerRun(line)).toEqual({ fields: plain, notes: [] });
});

it.each([
  ["docker run -d –name shop -p 8080:80 web", "–name is read as --name"],
  ["docker run -d —name=shop -p 8080:80 web", "—name is read as --name"],
  ["docker run -d ‑‑name shop -p 8080:80 web", "is read as --name"],
  ["docker run --name shop –dp 8080:80 web", "–dp is read as -dp"],
  ["docker run -d --name shop -publish 8080:80 web", "-publish is read as --publish"],
  ["docker run -d --name “shop” -p 8080:80 web", "curly quotes"],
  ["docker run -d --name shop -p 8080:80 web >shop.log 2>&1", "redirection"],
  ["docker run -d --name shop -p 8080:80 web < dump.sql", "redirection"],
  ["docker run -d --name shop -p 8080:80\\\nweb", "no space before or after"],
  ["cat $FILE | docker run -d --name shop -p 8080:80 web", 'not "cat …"'],
])("reads %j, and says what it has changed", (line, note) => {
  expect(readDockerRun(line)).toEqual({ fields: plain, notes: saying(note) });
});

it.each([
  ["A=$HOME/media", "$HOME/media", "A shell would replace"],
  ["A=$pwd", "$pwd", "A shell would replace"],
  ['"A=$(pwd)"', "$(pwd)", "A shell would replace"],
  ["A=$(cat $(ls key) | tr a b)", "$(cat $(ls key) | tr a b)", "A shell would replace"],
  ["A=$((1 + 2))", "$((1 + 2))", "A shell would replace"],
  ["A=pa$$word", "pa$$word", "A shell would replace"],
  ["A=$1", "$1", "A shell would replace"],
  ["A=$'a\\tb'", "$'a\\tb'", "A shell would replace"],
  ["A=%USERNAME%", "%USERNAME%", "A shell would replace"],
  ["A=~/media", "~/media", "A shell would replace"],
  ["A=“secret”", "secret", "curly quotes"],
  ["”A=two words”", "two words", "curly quotes"],
  ["A=‘two words’", "two words", "curly quotes"],
  ["A=secret”", "secret”", "curly quote"],
  ["A=«secret»", "«secret»", "curly quote"],
  ['"A=“secret”"', "“secret”", "curly quote"],
  ["A=<your time zone>", "<your time zone>", "placeholder"],
  ['"A=<Strong@Passw0rd>"', "<Strong@Passw0rd>", "placeholder"],
  ["A={{ api key }}", "{{ api key }}", "placeholder"],
  ["A=[api key]", "[api key]", "placeholder"],
  ["A=YOUR_API_KEY", "YOUR_API_KEY", "placeholder"],
  ["A=MY_TIME_ZONE", "MY_TIME_ZONE", "placeholder"],
  ["'A=a&amp;b'", "a&amp;b", "code of HTML"],
  ["A=xxxxxxxx", "xxxxxxxx", "placeholder"],
  ["A=http://db/?a=1&b=2", "http://db/?a=1&b=2", "& without quotes"],
  ["A=Host=db;Port=1", "Host=db;Port=1", "; without quotes"],
  ["A=CORP\\me", "CORP\\me", "backslash"],
])("notes the variable %s by its name, and never by its value", (written, value, note) => {
  const { fields, notes } = readDockerRun(`docker run -e ${written} web`);
  expect(fields).toMatchObject({ image: "web", command: "", variables: [{ name: "A", value }] });
  expect(notes).toEqual(saying(note));
  expect(notes[0]).toContain("the variable A");
  expect(notes[0]).not.toContain(value);
});

it.each([
  "'A=$HOME & <b>x</b>'",
  '"A=Shop <shop@home.org>"',
  '"A=Bob’s – shop"',
  "A=caf%C3%A9",
  "'A=[\"a\"]'",
  "A=[::1]:80",
  "A=5$",
])("has no doubt about the variable %s", (written) => {
  const { fields, notes } = readDockerRun(`docker run -e ${written} web`);
  expect([fields.variables[0]?.value, notes]).toEqual([written.replaceAll(/^["']?A=|["']$/g, ""), []]);
});

it.each([
  ["docker run web:<version>", "placeholder in the image"],
  ["docker run -p <host port>:80 web", "placeholder in --publish"],
  ["docker run -v /home/$USER/d:/data web", "A shell would replace"],
  ["docker run -p HOST_PORT:80 web", "placeholder in --publish"],
  ["docker run -w $PWD web", "A shell would replace"],
  ["docker run -v $PWD:$PWD web", "needs a volume or a path"],
  ["docker run web ls $HOME", "A shell would replace"],
  ["docker run web serve –port 1", "long dash"],
  ["docker run -e TITLE=My Shop web", "a value with spaces needs quotes"],
  ["docker run -e TITLE=my shop -p 8080:80 web", "-p stands after the image"],
  ["docker run --privileged true web", "--privileged takes no value"],
])("names the doubt about %j", (line, note) => {
  expect(readDockerRun(line).notes).toEqual(saying(note));
});

it.each([
  ["docker run -d \\\n -p 80:80\n -v d:/data \\\n web", "ends with line 2"],
  ["docker run -e A=b & -p 80:80 web", "ends at the &"],
  ["docker run -d [-p 80:80] web", "square brackets"],
  ["docker run [OPTIONS] web", "square brackets"],
  ["docker run -d ... web", "dots"],
  ["docker run - d web", "stands alone"],
  ["docker run -- name shop web", "stands alone"],
  ["docker run --name -it web", "--name has no value"],
  ["docker run --detatch web", "value of --detatch"],
  ['docker run -e "A=b” web', "curly quote"],
])("refuses %j with the cause", (line, message) => {
  expect(() => readDockerRun(line)).toThrow(message);
});

it.each(["<path to books>", "<path: books>/new", "[host folder]", "${BOOKS:-./books}", "$env:USERPROFILE\\books"])(
  "gives the folder %s a volume",
  (source) => {
    const { fields, notes } = readDockerRun(`docker run -v ${source}:/data/books web`);
    expect(fields).toMatchObject({ image: "web", command: "", folders: [{ source: "web-data-books" }] });
    expect(notes).toEqual(saying(`has ${source}, so /data/books gets a volume`));
  },
);

it.each([
  "$PWD/Caddyfile:/etc/caddy/Caddyfile",
  "./.env:/app/.env",
  "./app.yaml:/etc/app/config",
  "./a:/app/application.properties",
  "~/.ssh/id_ed25519:/run/key:ro",
])("puts no volume in the place of the file %s", (mount) => {
  const { fields, notes } = readDockerRun(`docker run -v ${mount} web`);
  expect([fields.folders, fields.more, notes]).toEqual([[], "", saying("If it is a folder")]);
});

it.each(["./site/:/var/www/shop.org", "$PWD:/srv/app.v2", "./n8n:/home/node/.n8n", "./p:/app/profile", "./x:/etc/x"])(
  "says that it takes %s for a folder",
  (mount) => {
    const { fields, notes } = readDockerRun(`docker run -v ${mount} web`);
    expect([fields.folders.length, notes]).toEqual([1, saying("If it is a single file")]);
  },
);

it.each([
  ["-v ./a:/data/a-b -v ./b:/data/a/b", 2],
  ["-v /data/a-b -v /data/a_b -v /data/A/b", 3],
  ["-v ./a:/data -v web_data:/other", 2],
  ["-v my_data:/a -v my-data:/b", 2],
  ["-v <folder>:/a -v <folder>:/b", 2],
  ["-v ./a:/a -v ./a:/b", 1],
  ["-v data:/a -v data:/b", 1],
])("%s gets %i claims", (mounts, count) => {
  const { compose } = writeCompose(check(readDockerRun(`docker run ${mounts} web`).fields));
  const { volumes = [] } = converted({ "compose.yaml": compose }, { namespace: "default" }).template("web").spec;
  expect(volumes).toHaveLength(count);
});

it("gives typed folders volumes of their own, and renames none of an existing application", () => {
  const folder = (path: string, source = "") => ({ path, source, gibibytes: "" });
  const typed = listSources(check({ image: "web", folders: [folder("/a-b"), folder("/a/b")] }));
  expect(typed).toEqual(["web-a-b", expect.stringMatching(/^web-a-b-\w+$/)]);

  const earlier = writeCompose(
    check({ image: "web", folders: [folder("/a-b", "web-a-b"), folder("/a/b", "web-a-b")] }),
  );
  const opened = readCompose(earlier, "default");
  const edited = check({ ...opened, folders: [folder("/a_b"), ...(opened?.folders ?? [])] });
  expect(listSources(edited)).toEqual([expect.stringMatching(/^web-a-b-\w+$/), "web-a-b", "web-a-b"]);
});

it("keeps what looks like a prompt within a value of several lines", () => {
  const readValues = (line: string) => readDockerRun(line).fields.variables.map(({ value }) => value);
  expect(readValues("docker run -e 'MOTD=Note:\n> quoted\n$ 5' web")).toEqual(["Note:\n> quoted\n$ 5"]);
  expect(readValues("$ docker run -e 'MOTD=Note:\n> second' web")).toEqual(["Note:\nsecond"]);
});
