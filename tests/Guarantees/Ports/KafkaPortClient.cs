using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;

namespace ActorBroker.Guarantees.Ports;

internal sealed class KafkaPortClient() : PortClient(
    "Kafka", "Produce|CreateTopics", Abilities.Passwords | Abilities.Keys | Abilities.Messages | Abilities.CreatesTopics)
{
    private Func<CancellationToken, Task<BrokerConnection>> connect = null!;
    private Guid topicId;
    private long position;

    public override async Task OpenAsync(int port, Login login, CancellationToken cancellation)
    {
        var key = $"Endpoint=sb://{Host}/;SharedAccessKeyName={login.User};SharedAccessKey={login.Secret}";
        ClientSasl sasl = login.Jwt is { } token ? new() { Mechanism = "OAUTHBEARER", Token = _ => new(token) }
            : login.IsKey ? new() { Mechanism = "PLAIN", UserName = "$ConnectionString", Password = key }
            : new() { Mechanism = "SCRAM-SHA-512", UserName = login.User, Password = login.Secret };
        var pool = Own(new ConnectionPool(
            new() { BootstrapServers = $"{Host}:{port}", ClientId = ClientId!, Security = new() { Sasl = sasl } }));
        connect = token => pool.GetAsync(new BrokerAddress(1, Host, port), ConnectionPurpose.General, token);
        var request = new MetadataRequest { Topics = [new() { Name = Target }], AllowAutoTopicCreation = false };
        topicId = (await (await connect(cancellation)).SendAsync<MetadataResponse>(request, cancellation)).Topics[0].TopicId;
    }

    public override async Task UseAsync(string body, CancellationToken cancellation)
    {
        using var builder = new RecordBatchBuilder(new());
        builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), "key"u8.ToArray(), Encoding.UTF8.GetBytes(body), []);
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 30_000,
            TopicData = [new() { Name = Target, PartitionData = [new() { Records = new MemoryRecords(builder.BuildArray()) }] }],
        };
        var response = await (await connect(cancellation)).SendAsync<ProduceResponse>(request, cancellation);
        var result = response.Responses[0].PartitionResponses[0];
        KafkaException.ThrowIf(result.ErrorCode, result.ErrorMessage);
    }

    public override async Task ReadAsync(CancellationToken cancellation)
    {
        var request = new FetchRequest
        {
            MaxWaitMs = 500,
            MinBytes = 1,
            Topics = [new() { Topic = Target, TopicId = topicId, Partitions = [new() { FetchOffset = position, PartitionMaxBytes = 1 }] }],
        };
        for (var start = position; position == start;)
        {
            var response = await (await connect(cancellation)).SendAsync<FetchResponse>(request, cancellation);
            var data = response.Responses.FirstOrDefault()?.Partitions[0];
            KafkaException.ThrowIf(data?.ErrorCode ?? response.ErrorCode);
            position += data?.Records?.Size > 0 ? 1 : 0;
        }
    }

    public override async Task CreateAsync(string name, CancellationToken cancellation)
    {
        var request = new CreateTopicsRequest { Topics = [new() { Name = name, NumPartitions = 1, ReplicationFactor = 1 }] };
        var result = (await (await connect(cancellation)).SendAsync<CreateTopicsResponse>(request, cancellation)).Topics[0];
        KafkaException.ThrowIf(result.ErrorCode, result.ErrorMessage);
    }
}
