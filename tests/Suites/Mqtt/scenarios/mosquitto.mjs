import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import { caFile, nextPort, scenario } from "./support.mjs";

/** Returns a promise of the output, whose property `child` is the process. */
function start(context, scheme, version, tool, ...options) {
    const address = ["-h", "127.0.0.1", "-p", `${nextPort(scheme)}`, ...(scheme === "mqtts" ? ["--cafile", caFile] : [])];
    const running = promisify(execFile)(`mosquitto_${tool}`, [...address, "-V", version, ...options]);
    context.after(() => running.child.kill("SIGKILL"));
    return running;
}

for (const [scheme, version] of ["mqtt", "mqtts"].flatMap((scheme) => [[scheme, "311"], [scheme, "5"]])) {
    const check = (title, body) => scenario(`Mosquitto's tools, ${scheme}, -V ${version}: ${title}`,
        ({ name, connect, context }) => body(name, (...command) => start(context, scheme, version, ...command), connect));

    check("a persistent session gets QoS 1 and 2", async (name, run) => {
        const session = ["-c", "-i", name, "-q", "2", "-t", `${name}/#`];
        await run("sub", ...session, "-E");
        for (const qos of ["1", "2"]) {
            await run("pub", "-t", `${name}/${qos}`, "-q", qos, "-m", `at ${qos}`);
        }
        assert.equal((await run("sub", ...session, "-C", "2", "-F", "%t %q %p")).stdout, `${name}/1 1 at 1\n${name}/2 2 at 2\n`);
    });

    check("a retained message, QoS 0, and the will of a killed subscriber", async (name, run, connect) => {
        const watcher = await connect("mqtt");
        await watcher.subscribeAsync(`${name}/status`, { qos: 1 });
        await run("pub", "-t", `${name}/status`, "-m", "online");
        assert.equal((await watcher.next()).text, "online");

        await run("pub", "-t", name, "-q", "1", "-r", "-m", "stored");
        const subscriber = run("sub", "-t", name, "-F", "%r %p", "--will-topic", `${name}/status`, "--will-payload", "offline");
        assert.deepEqual(await once(subscriber.child.stdout, "data"), ["1 stored\n"]);
        subscriber.child.kill("SIGKILL");
        await assert.rejects(subscriber, { signal: "SIGKILL" });
        assert.equal((await watcher.next()).text, "offline");
    });
}

scenario("Mosquitto's tools: mosquitto_rr gets the response of MQTT.js", async ({ name, connect, context }) => {
    const responder = await connect("ws", { protocolVersion: 5 });
    await responder.subscribeAsync(name, { qos: 1 });
    const requester = start(context, "mqtt", "5", "rr", "-t", name, "-e", `${name}/reply`, "-m", "ping");
    const request = await responder.next();
    await responder.publishAsync(request.properties.responseTopic, `${request.text} pong`);
    assert.equal((await requester).stdout, "ping pong\n");
});
