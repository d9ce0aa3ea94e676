// Starts the image with Testcontainers' Kafka module in each of its modes:  dotnet run KafkaModule.cs IMAGE
#:package Testcontainers.Kafka@4.17.0
#:package Confluent.Kafka@2.16.0
#:property PublishAot=false

using Confluent.Kafka;
using Testcontainers.Kafka;

KafkaBuilder[] builders =
[
    new KafkaBuilder(args[0]).WithVendor(KafkaVendor.ApacheSoftwareFoundation),
    new KafkaBuilder(args[0]).WithVendor(KafkaVendor.Confluent),
    new KafkaBuilder(args[0]).WithVendor(KafkaVendor.Confluent).WithKRaft(),
];
foreach (var builder in builders)
{
    await using var kafka = builder.Build();
    await kafka.StartAsync();
    var address = kafka.GetBootstrapAddress();
    using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = address }).Build();
    await producer.ProduceAsync("orders", new() { Value = "apples" });
    using var consumer = new ConsumerBuilder<Null, string>(
        new ConsumerConfig { BootstrapServers = address, GroupId = "test", AutoOffsetReset = AutoOffsetReset.Earliest }).Build();
    consumer.Subscribe("orders");
    Console.WriteLine(consumer.Consume(TimeSpan.FromMinutes(1)).Message.Value);
    consumer.Close();
}
