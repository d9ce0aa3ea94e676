using System.Collections.Concurrent;
using MQTTnet.Packets;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Fourteen roaming devices of both protocol versions. The fleet's own history is that of the Kafka topic. Each
/// subscriber, and the shared subscription, has a further history for each QoS. A publisher is a lane, and a message's
/// id starts with its QoS.
/// </summary>
internal sealed class MqttFleet : Workload
{
    public const string Topic = "mqtt";

    private const string Shared = "shared";
    private const int MemberLane = 100;
    private const int WillLane = 1_000;

    private readonly List<Audience> audiences;

    /// <summary>The earliest time at which each will may be published.</summary>
    private readonly ConcurrentDictionary<string, DateTime> wills = [];
    private int lastNumber;

    private MqttFleet(ProcessCluster cluster, Random random)
        : base("mqtt-fleet")
    {
        Cluster = cluster;
        Publishers = [.. Create("qos1", [4, 5], qos: 1), .. Create("qos2", [4, 5, 5, 4, 5], qos: 2)];
        Subscribers = Create("subscriber", [4, 5, 5, 4], filter: "#");
        Members = Create("member", [5, 5, 4], filter: "$share/workers/data/+");
        audiences =
        [
            .. from receiver in Subscribers.Select(static subscriber => subscriber.Name).Append(Shared)
               from qos in (int[])[1, 2]
               let publishers = Publishers.Where(publisher => publisher.Qos == qos).Select(LaneOf)
               let members = receiver == Shared && qos == 2 ? Members.Select(LaneOf) : []
               select new Audience(receiver, qos, [.. publishers, .. members]),
        ];

        List<MqttDevice> Create(string role, int[] versions, int qos = 0, string? filter = null) =>
        [
            .. versions.Select((version, index) =>
                new MqttDevice(this, $"{role}-{index}", version == 5, new(random.Next())) { Qos = qos, Filter = filter }),
        ];
    }

    public ProcessCluster Cluster { get; }

    public RetainedMessages Retained => field ??= new(Cluster, History);

    public List<MqttDevice> Publishers { get; }

    public List<MqttDevice> Subscribers { get; }

    public List<MqttDevice> Members { get; }

    public bool IsSubscribed => Subscribers.Concat(Members).All(static device => device.IsSubscribed);

    protected override Promise Promise => new() { Order = Order.Sent, HasReceivers = false };

    [Workloads("mqtt-fleet")]
    public static Workload[] Create(Run run, SecuredCluster cluster)
    {
        var fleet = new MqttFleet(cluster, run.Random);
        return [fleet, .. fleet.audiences];
    }

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => Publishers.Select(LaneOf);

    public override Task CreateAsync() => Task.CompletedTask;

    public override Task RunAsync(CancellationToken stop) => Task.WhenAll(Publishers.Concat(Subscribers).Concat(Members)
        .Select(device => SuperviseAsync(device.Name, () => device.VisitAsync(stop), TimeSpan.FromMilliseconds(100), stop)));

    public override async Task<IEnumerable<(string Id, long? Offset)>?> ReadStoredAsync()
    {
        var records = (await Cluster.Client.ConsumeAsync(Topic, OnAudited)).FindAll(static one => !RetainedMessages.Has(one.KeyText!));
        var ids = records.ConvertAll(static record => record.ValueText!);
        History.ExpectNone(ids.Where((id, index) => !HasTopic(id, records[index].KeyText)), "messages are stored with another topic");
        History.ExpectNone(ids.Where(static id => QosOf(id) == 2).Repeats(), "messages at QoS 2 are stored more than once");
        return ids.Select(static id => (id, (long?)null));
    }

    public override async Task<List<string>> FindLostStateAsync()
    {
        var unfinished = Publishers.Select(static publisher => publisher.Oldest).OfType<string>().ToList();
        await Retry.UntilAsync("the publishers finish their messages", () => !Publishers.Exists(one => unfinished.Contains(one.Oldest!)));
        foreach (var node in Cluster.Nodes.Ids)
        {
            await Retained.VerifyAsync(node);
        }

        return [];
    }

    /// <summary>Records a new message, and returns its id.</summary>
    public string OnPublishing(MqttDevice publisher)
    {
        var id = History.Send(LaneOf(publisher), $"{publisher.Qos}/{publisher.Name}/{Interlocked.Increment(ref lastNumber)}");
        audiences.FindAll(audience => audience.Qos == publisher.Qos).ForEach(audience => audience.History.Send(LaneOf(publisher), id));
        return id;
    }

    public void OnAcknowledged(MqttDevice publisher, string id)
    {
        History.Acknowledge(id);
        audiences.FindAll(audience => audience.Qos == publisher.Qos).ForEach(audience => audience.History.Acknowledge(id));
    }

    public void OnReceived(MqttDevice device, MqttPublishPacket message)
    {
        if (RetainedMessages.Has(message.Topic))
        {
            return;
        }

        var id = MqttConnection.TextOf(message);
        var receiver = Members.Contains(device) ? Shared : device.Name;
        var history = audiences.First(audience => audience.Receiver == receiver && audience.Qos == QosOf(id)).History;
        history.Deliver(id);
        history.Expect(HasTopic(id, message.Topic), $"{id} has the topic {message.Topic}");
        history.Advance(LaneOf(device), id);
        if (wills.TryGetValue(id, out var earliest))
        {
            history.Expect(DateTime.UtcNow >= earliest, $"{id} was published before its delay had passed");
            History.Acknowledge(id);
        }
    }

    /// <summary>
    /// Returns a connection with a will, which each subscriber is owed. The caller must close it without DISCONNECT.
    /// </summary>
    public async Task<MqttConnection> ConnectWithWillAsync(int node, int qos, int delaySeconds)
    {
        const double clockToleranceSeconds = 0.2;
        var subscribers = audiences.FindAll(audience => audience.Qos == qos && audience.Receiver != Shared).ConvertAll(one => one.History);
        MqttConnection? connection = null;
        await Retry.UntilDoneAsync($"node {node} accepts a will", async () =>
        {
            var number = Interlocked.Increment(ref lastNumber);
            var id = History.Send(WillLane + number, $"{qos}/will/{number}");
            wills[id] = DateTime.UtcNow.AddSeconds(delaySeconds - clockToleranceSeconds);
            subscribers.ForEach(history => history.Send(WillLane + number, id));
            var login = MqttConnection.Login($"testator-{number}", isPersistent: delaySeconds > 0);
            login = MqttConnection.WithWill(login, $"will/{number}", id, qos, delaySeconds);
            connection = await MqttConnection.OpenAsync(Cluster, node, login);
            subscribers.ForEach(history => history.Acknowledge(id));
        });
        return connection!;
    }

    private static int QosOf(string id) => id.StartsWith('2') ? 2 : 1;

    private static bool HasTopic(string id, string? topic) =>
        id.Split('/') is [_, var sender, var number] && topic == (sender == "will" ? $"will/{number}" : $"data/{sender}");

    private int LaneOf(MqttDevice device) => device.Qos > 0 ? Publishers.IndexOf(device) : MemberLane + Members.IndexOf(device);

    /// <summary>
    /// What one receiver gets at one QoS. The members of the shared subscription have no common order.
    /// </summary>
    private sealed class Audience(string receiver, int qos, int[] lanes) : Workload($"mqtt-{receiver}-qos{qos}")
    {
        public string Receiver => receiver;

        public int Qos => qos;

        protected override Promise Promise => new() { DeliversOnce = qos == 2, Order = receiver == Shared ? Order.None : Order.Sent };

        public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => lanes;

        public override Task CreateAsync() => Task.CompletedTask;

        public override Task RunAsync(CancellationToken stop) => Task.CompletedTask;
    }
}
