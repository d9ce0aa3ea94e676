"""The consumer of SteeredConsumer.java, with librdkafka."""
import sys
import time

from checks import CONNECT
from confluent_kafka import Consumer, KafkaException, TopicPartition

consumer = Consumer({**CONNECT, **dict(setting.split("=", 1) for setting in sys.argv[2:]), "enable.auto.offset.store": False})
consumer.subscribe([sys.argv[1]])
while True:
    message = consumer.poll(0.1)
    if message is None:
        continue
    try:
        if message.error():
            print(message.error(), file=sys.stderr)
        elif message.value() == b"poison":
            consumer.seek(TopicPartition(message.topic(), message.partition(), message.offset()))
            time.sleep(0.1)
        else:
            print(message.partition(), message.offset(), flush=True)
            consumer.store_offsets(message)
    except KafkaException as error:
        print(error, file=sys.stderr)
