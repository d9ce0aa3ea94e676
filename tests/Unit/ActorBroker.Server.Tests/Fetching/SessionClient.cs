using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Fetching;

/// <summary>A consumer with a fetch session over topics of one partition. It can predict a response from a sessionless fetch.</summary>
internal sealed class SessionClient(WireClient connection)
{
    private readonly OrderedDictionary<string, FetchRequest.FetchPartition> positions = [];
    private readonly Dictionary<string, (long, long, long)> reported = [];
    private readonly HashSet<string> edited = [];
    private readonly HashSet<string> forgotten = [];
    private int id;
    private int epoch;

    public WireClient Connection { get; set; } = connection;

    public short Version { get; set; } = 12;

    public int MaxBytes { get; set; } = 1 << 20;

    public sbyte Isolation { get; set; }

    public string Rack { get; set; } = "";

    public static List<string> Describe(IEnumerable<FetchResponse.FetchableTopicResponse> topics) =>
    [
        .. from topic in topics
           let data = topic.Partitions.Single()
           select $"{topic.Topic} {data.ErrorCode} {OffsetsOf(data)} {data.Records?.Size} B, replica {data.PreferredReadReplica}, "
               + $"diverges at {data.DivergingEpoch.EndOffset}, {data.AbortedTransactions?.Count} aborted",
    ];

    public void Seek(string topic, long offset, int maxBytes = 1 << 20, int leaderEpoch = -1)
    {
        positions[topic] = new() { FetchOffset = offset, PartitionMaxBytes = maxBytes, CurrentLeaderEpoch = leaderEpoch };
        edited.Add(topic);
    }

    public void Forget(string topic)
    {
        positions.Remove(topic);
        reported.Remove(topic);
        forgotten.Add(topic);
    }

    public async Task<List<FetchResponse.FetchableTopicResponse>> Fetch(int maxWaitMs = 0, int minBytes = 1)
    {
        var request = CreateRequest(positions.Keys.Where(edited.Contains));
        (request.SessionId, request.SessionEpoch, request.MaxWaitMs, request.MinBytes) = (id, epoch++, maxWaitMs, minBytes);
        request.ForgottenTopicsData.AddRange(forgotten.Select(topic => new FetchRequest.ForgottenTopic { Topic = topic, Partitions = [0] }));
        edited.Clear();
        forgotten.Clear();
        var response = await Connection.Call<FetchResponse>(request, Version);
        id = response.SessionId;
        return response.Responses;
    }

    /// <summary>Reads all partitions without a session, and applies the filtering and rotation of KIP-227.</summary>
    public async Task<List<FetchResponse.FetchableTopicResponse>> Predict()
    {
        var expected = new List<FetchResponse.FetchableTopicResponse>();
        foreach (var topic in (await Connection.Call<FetchResponse>(CreateRequest(positions.Keys), Version)).Responses)
        {
            var data = topic.Partitions.Single();
            if (data.Records?.Size > 0 || data.ErrorCode != ErrorCode.None || data.PreferredReadReplica >= 0
                || !reported.TryGetValue(topic.Topic, out var offsets) || offsets != OffsetsOf(data))
            {
                expected.Add(topic);
                reported[topic.Topic] = OffsetsOf(data);
            }

            if (data.Records?.Size > 0 && positions.Remove(topic.Topic, out var position))
            {
                positions.Add(topic.Topic, position);
            }
        }

        return expected;
    }

    public Task Close() => Connection.Call<FetchResponse>(new FetchRequest { SessionId = id, SessionEpoch = -1 }, Version);

    private static (long, long, long) OffsetsOf(FetchResponse.PartitionData data) =>
        (data.LogStartOffset, data.LastStableOffset, data.HighWatermark);

    private FetchRequest CreateRequest(IEnumerable<string> topics) => new()
    {
        MaxBytes = MaxBytes,
        IsolationLevel = Isolation,
        RackId = Version >= 11 ? Rack : "",
        SessionEpoch = -1,
        Topics = [.. topics.Select(topic => new FetchRequest.FetchTopic { Topic = topic, Partitions = [positions[topic]] })],
    };
}
