// KafkaJS logs in in each way that logins.py names in a line of the input.
const { Kafka, logLevel } = require('kafkajs')
const { readFileSync } = require('node:fs')
const { isDeepStrictEqual, inspect } = require('node:util')

const deadlineMs = 45_000

async function token({ tokens, user, password }) {
  const answer = await fetch(tokens, { method: 'POST', headers: { authorization: 'Basic ' + Buffer.from(`${user}:${password}`).toString('base64') }, body: 'grant_type=client_credentials' })
  return { value: (await answer.json()).access_token }
}

function connect(way) {
  const ssl = { ca: [readFileSync(way.ca)] }
  if (way.certificate) Object.assign(ssl, { cert: readFileSync(way.certificate), key: readFileSync(way.key) })
  const sasl = !way.mechanism ? undefined : way.mechanism === 'OAUTHBEARER'
    ? { mechanism: 'oauthbearer', oauthBearerProvider: () => token(way) }
    : { mechanism: way.mechanism.toLowerCase(), username: way.user, password: way.password }
  return new Kafka({ clientId: 'logins', brokers: way.bootstrap.split(','), ssl, sasl, logLevel: logLevel.NOTHING, retry: { initialRetryTime: 100, maxRetryTime: 1000, retries: way.isWrong ? 0 : 30 } })
}

async function writeAndRead(way) {
  const kafka = connect(way)
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic: way.topic, messages: way.values.map(value => ({ value, partition: way.partition })) })
  await producer.disconnect()
  const consumer = kafka.consumer({ groupId: way.check })
  await consumer.connect()
  await consumer.subscribe({ topic: way.topic, fromBeginning: true })
  const read = []
  await new Promise((done, fail) => {
    const timer = setTimeout(() => fail(new Error(`${read.length} of ${way.values.length} records after ${deadlineMs} ms`)), deadlineMs)
    consumer.run({
      eachMessage: async ({ partition, message }) => {
        if (partition === way.partition && read.push(message.value.toString()) === way.values.length) {
          clearTimeout(timer)
          done()
        }
      },
    }).catch(fail)
  })
  await consumer.disconnect()
  if (!isDeepStrictEqual(read, way.values)) throw new Error('read ' + inspect(read))
}

async function refused(way) {
  const admin = connect({ ...way, isWrong: true }).admin()
  try {
    await admin.connect()
    await admin.listTopics() // after a refused token it takes itself for connected
  } catch (error) {
    if (/SASL|authenticat|certificate|alert|closed|disconnect|broker pool/i.test(`${error.name} ${error.message}`)) return
    throw error
  } finally {
    await admin.disconnect()
  }
  throw new Error('a wrong secret was taken')
}

async function main() {
  for (const line of readFileSync(0, 'utf8').split('\n').filter(Boolean)) {
    const way = JSON.parse(line)
    const started = Date.now()
    let result = 'passed', detail = ''
    try {
      await writeAndRead(way)
      if (way.wrong) await refused(way.wrong)
    } catch (error) {
      console.error(error)
      result = 'failed'
      detail = String(error)
    }
    console.log(JSON.stringify({ check: way.check, result, detail, seconds: (Date.now() - started) / 1000 }))
  }
}

main().then(() => process.exit(0))
