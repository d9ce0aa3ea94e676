// The consumer of SteeredConsumer.java, with KafkaJS. It retries and restarts by itself when a handler throws.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'

// An import would not search NODE_PATH.
const { Kafka, logLevel } = createRequire(import.meta.url)('kafkajs')

const [topic, ...settings] = process.argv.slice(2)
const options = Object.fromEntries(settings.map(setting => setting.split('=')))
const { ca, mechanism, user, password } = process.env.INTEROP_SECURITY ? JSON.parse(readFileSync(process.env.INTEROP_SECURITY)) : {}
const security = ca ? { ssl: { ca: [readFileSync(ca)] }, sasl: { mechanism: mechanism.toLowerCase(), username: user, password } } : {}
const consumer = new Kafka({ brokers: options['bootstrap.servers'].split(','), logLevel: logLevel.NOTHING, ...security }).consumer({
  groupId: options['group.id'], heartbeatInterval: 500, maxWaitTimeInMs: 200, retry: { maxRetryTime: 500, retries: 1000 },
})

async function main() {
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ partition, message }) => {
      if (message.value.toString() === 'poison') throw new Error('poison')
      console.log(partition, Number(message.offset))
    },
  })
}

main()
