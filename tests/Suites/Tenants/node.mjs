import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import os from "node:os";
import path from "node:path";
import { setTimeout as delay } from "node:timers/promises";

const FIRST_PORT = Number(process.env.PORT ?? 27300);
const IMAGE = /^ARG RUNTIME=(.+)/m.exec(fs.readFileSync("deploy/Dockerfile", "utf8"))[1];

export const HOST = "127.0.0.1";
export const MIB = 1 << 20;
export const PORTS = Object.fromEntries(["kafka", "http", "metrics", "amqp", "mqtt"].map((name, index) => [name, FIRST_PORT + index]));
export const passwordOf = user => `${user}-password`;

const SETTINGS = {
    "listeners": `SASL_PLAINTEXT://${HOST}:${PORTS.kafka}`,
    "sasl.enabled.mechanisms": "SCRAM-SHA-256",
    "first-users": ["red", "blue"].map(user => `${user}:${passwordOf(user)}`).join(),
    "console.listener": `${HOST}:${PORTS.http}`,
    "metrics.listener": `${HOST}:${PORTS.metrics}`,
    "amqp.listener": `${HOST}:${PORTS.amqp}`,
    "mqtt.listener": `${HOST}:${PORTS.mqtt}`,
};

/** Returns the anonymous memory of a process and its descendants, in MiB. */
function anonymousMib(pid) {
    try {
        const own = /RssAnon:\s+(\d+)/.exec(fs.readFileSync(`/proc/${pid}/status`, "utf8"))[1] / 1024;
        const isEngine = child => fs.readFileSync(`/proc/${child}/cmdline`, "utf8").includes("sql-engine");
        const children = fs.readdirSync("/proc").filter(name => Number(name) > pid && parentOf(name) === pid && isEngine(name));
        return children.reduce((sum, child) => sum + anonymousMib(Number(child)), own);
    } catch {
        return 0;
    }
}

function parentOf(pid) {
    try {
        return Number(fs.readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1].split(" ")[1]);
    } catch {
        return 0;
    }
}

/** A node with default settings and a memory limit. */
export class LimitedNode {
    data = fs.mkdtempSync(path.join(os.tmpdir(), "tenants-"));
    name = path.basename(this.data);
    peakMib = 0;

    constructor(limitMib, usesContainer, logFile) {
        Object.assign(this, { limitMib, usesContainer, logFile });
        fs.writeFileSync(logFile, "");
    }

    get isRunning() {
        return this.process?.exitCode === null && this.process.signalCode === null;
    }

    async start() {
        const program = path.resolve(process.env.ACTORBROKER);
        const command = [program, "start", "--data-dir", this.data, ...Object.entries(SETTINGS).flatMap(pair => ["--set", pair.join("=")])];
        const log = fs.openSync(this.logFile, "a");
        const stdio = ["ignore", log, log];
        const hex = mib => (mib * MIB).toString(16);
        const env = { ...process.env, DOTNET_GCTotalPhysicalMemory: hex(this.limitMib), DOTNET_GCHeapHardLimit: hex(this.limitMib * 0.75) };
        this.process = this.usesContainer
            ? spawn("docker", [
                "run", "--name", this.name, "--network", "host", "--memory", `${this.limitMib}m`, "--memory-swap", `${this.limitMib}m`,
                "--user", `${process.getuid()}`, ...[path.dirname(program), this.data].flatMap(one => ["--volume", `${one}:${one}`]),
                IMAGE, ...command], { stdio })
            : spawn(program, command.slice(1), { stdio, env });
        this.exited = once(this.process, "exit");
        while (!await fetch(`http://${HOST}:${PORTS.metrics}/health/ready`).then(response => response.ok, () => false)) {
            this.check();
            await delay(100);
        }

        const pid = this.usesContainer ? Number(this.inspect("Pid")) : this.process.pid;
        this.sampler = setInterval(() => { this.peakMib = Math.max(this.peakMib, anonymousMib(pid)); }, 200);
    }

    inspect(field) {
        return execFileSync("docker", ["inspect", "--format", `{{.State.${field}}}`, this.name], { encoding: "utf8" }).trim();
    }

    /** Throws if the node has ended, or if memory has run out. */
    check() {
        const failed = /.*(OutOfMemory|Out of memory).*/.exec(fs.readFileSync(this.logFile, "utf8"));
        const wasKilled = this.usesContainer && this.sampler && this.inspect("OOMKilled") === "true";
        if (failed || wasKilled || !this.isRunning || this.peakMib > this.limitMib) {
            throw new Error(failed?.[0] ?? `the node has ended or exceeded its memory (killed: ${wasKilled}); see ${this.logFile}`);
        }
    }

    /** Describes the uses that hold at least a MiB. */
    async describeMemory() {
        const text = await (await fetch(`http://${HOST}:${PORTS.metrics}/metrics`)).text();
        return [...text.matchAll(/^(?:actorbroker_memory_used_bytes|jvm_memory_bytes_used)\{.*?(?:use|area)="(\w+)".*\} (\S+)/gm)]
            .filter(([, use, bytes]) => bytes >= MIB && use !== "nonheap")
            .map(([, use, bytes]) => `${use} ${Math.round(bytes / MIB)}`).join(", ");
    }

    kill() {
        clearInterval(this.sampler);
        this.sampler = null;
        if (this.usesContainer) {
            execFileSync("docker", ["rm", "--force", this.name], { stdio: "ignore" });
        }

        this.process?.kill("SIGKILL");
        return this.exited;
    }

    async remove() {
        await this.kill();
        fs.rmSync(this.data, { recursive: true, force: true });
    }
}
