import { randomBytes } from "node:crypto";
import { int8, noTags, Wire } from "./wire.mjs";

// The few fields of OpenTelemetry's protocol that a client needs to send one metric (KIP-714).
const varint = (value) => (value < 128 ? Buffer.from([value]) : Buffer.concat([Buffer.from([(value & 127) | 128]), varint(value >>> 7)]));
const compact = (bytes) => Buffer.concat([varint(bytes.length + 1), Buffer.from(bytes)]);
const field = (number, bytes) => Buffer.concat([varint((number << 3) | 2), varint(bytes.length), Buffer.from(bytes)]);
const fixed = (number, bytes) => Buffer.concat([varint((number << 3) | 1), bytes]);

/** One gauge with a value of now. */
function metrics(name, value) {
    const time = Buffer.alloc(8);
    time.writeBigUInt64LE(BigInt(Date.now()) * 1_000_000n);
    const double = Buffer.alloc(8);
    double.writeDoubleLE(value);
    const metric = Buffer.concat([field(1, name), field(5, field(1, Buffer.concat([fixed(3, time), fixed(4, double)])))]);
    return field(1, field(2, field(2, metric)));
}

/** Connects as a client, asks which metrics the broker wants, and sends one. */
export async function sendMetrics(port, clientId, name, value) {
    const wire = new Wire(port, clientId);
    await wire.request(18, 3, Buffer.concat([compact("shop-reports"), compact("1.4.0"), noTags]), true);
    const subscription = await wire.request(71, 0, Buffer.concat([randomBytes(16), noTags]), true); // tags, throttle, error, instance, subscription, …
    const answer = await wire.request(72, 0, Buffer.concat([subscription.subarray(7, 23), subscription.subarray(23, 27), int8(0), int8(0), compact(metrics(name, value)), noTags]), true);
    wire.close();
    if (answer.readInt16BE(5) !== 0) {
        throw new Error(`the broker refused metrics with error ${answer.readInt16BE(5)}`);
    }
}
