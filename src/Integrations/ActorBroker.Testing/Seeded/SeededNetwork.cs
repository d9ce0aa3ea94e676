using System.Buffers.Binary;
using ActorBroker.Protocol;
using ActorBroker.Network;

namespace ActorBroker.Testing.Seeded;

/// <summary>
/// Connects clients with a node of this process, and lets one frame at a time through: when nothing goes on any more, a seed chooses which of those that wait is next, and what happens to it. So two runs with one
/// seed see the same things in the same order, however fast the machine is.
/// </summary>
internal sealed class SeededNetwork : IDisposable
{
    private readonly object gate = new();
    private readonly List<Connection> connections = [];
    private readonly List<string> trace = [];
    private readonly CancellationTokenSource ending = new();
    private readonly Random random;
    private readonly double faultRate;
    private readonly Action<IByteTransport> connect;
    private readonly Func<IApiRequest, string> topics;
    private readonly Thread thread;
    private readonly TaskCompletionSource finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool isFinishing;
    private long waitingSinceMs = long.MaxValue;

    /// <param name="faultRate">From 0 to 1: how many requests something happens to.</param>
    /// <param name="connect">Gives the node a connection.</param>
    /// <param name="topics">Says what a request is about; empty for nothing.</param>
    public SeededNetwork(int seed, double faultRate, Action<IByteTransport> connect, Func<IApiRequest, string> topics)
    {
        (random, this.faultRate, this.connect, this.topics) = (new Random(seed), faultRate, connect, topics);
        thread = new Thread(Run) { IsBackground = true, Name = "seeded-network" };
        thread.Start();
    }

    /// <summary>What came through, and what did not, in its order.</summary>
    public IReadOnlyList<string> Trace
    {
        get
        {
            lock (gate)
            {
                return [.. trace];
            }
        }
    }

    /// <summary>Gets whether a message has been waiting for more than a second, because the process has not been idle.</summary>
    public bool IsStalled => Volatile.Read(ref waitingSinceMs) < Environment.TickCount64 - 1000;

    /// <summary>Makes a connection for a client.</summary>
    public Stream Connect(string client)
    {
        var connection = new Connection(client, this);
        lock (gate)
        {
            connections.Add(connection);
        }

        connect(new NodeEnd(connection.Requests, connection.Answers));
        return new ClientEnd(connection.Requests, connection.Answers);
    }

    /// <summary>Done when all that clients said last has come through.</summary>
    public Task FinishAsync()
    {
        lock (gate)
        {
            isFinishing = true;
            Monitor.PulseAll(gate);
        }

        return finished.Task;
    }

    /// <summary>Nothing comes through any more.</summary>
    public void Dispose()
    {
        ending.Cancel();
        lock (gate)
        {
            Monitor.PulseAll(gate);
        }

        thread.Join();
        Connection[] left;
        lock (gate)
        {
            left = [.. connections]; // clients that were not closed make new ones
        }

        Array.ForEach(left, static connection => connection.End());
        ending.Dispose();
    }

    private void Run()
    {
        var stillness = new Stillness();
        while (!ending.IsCancellationRequested)
        {
            lock (gate)
            {
                while (!ending.IsCancellationRequested && !isFinishing && connections.TrueForAll(static connection => !connection.HasSomething))
                {
                    Monitor.Wait(gate);
                }
            }

            Volatile.Write(ref waitingSinceMs, Environment.TickCount64);
            stillness.Await(ending.Token);
            Volatile.Write(ref waitingSinceMs, long.MaxValue);
            if (!ending.IsCancellationRequested)
            {
                Choose()();
            }
        }
    }

    /// <returns>What is to be done outside of the lock.</returns>
    private Action Choose()
    {
        lock (gate)
        {
            // By what they are, not by who came first: that may be chance.
            Waiting[] waiting = [.. connections.SelectMany(static connection => connection.Heads).OrderBy(static one => one.Text, StringComparer.Ordinal)];
            if (waiting.Length == 0)
            {
                return isFinishing ? () => finished.TrySetResult() : static () => { };
            }

            var next = waiting[random.Next(waiting.Length)];
            var connection = next.Connection;
            if (next.Api == ApiKey.ApiVersions)
            {
                // Connections that a client opens at the same time cannot be told apart yet, so they are opened together.
                var twins = Array.FindAll(waiting, one => one.Text == next.Text);
                trace.AddRange(twins.Select(static one => one.Text));
                Array.ForEach(twins, static one => one.Leave());
                return () => Array.ForEach(twins, static one => one.Deliver());
            }

            var loses = Loses(next);
            next.Leave();
            trace.Add(loses ? $"{next.Text}: lost, with its connection" : next.Text);
            if (loses)
            {
                connections.Remove(connection);
                return connection.End;
            }

            if (next.Frame is null)
            {
                connection.Ends++;
                if (connection.Ends == 2)
                {
                    connections.Remove(connection);
                }
            }

            return next.Deliver;
        }
    }

    /// <summary>
    /// Decides whether a word is lost. Two never are, since the group would wait for a member that nobody is, and sessions do not run out here: the answer that gives a member its id, and its request to leave.
    /// Nor is a connection lost while several parts of a client wait on it: which of them tries again first would be chance.
    /// </summary>
    private bool Loses(Waiting next)
    {
        if (next.Frame is null || next.Connection.IsShared)
        {
            return false;
        }

        if (!next.IsRequest)
        {
            return next.Connection.LosesAnswer && !next.Text.EndsWith(nameof(ErrorCode.MemberIdRequired), StringComparison.Ordinal);
        }

        if (random.NextDouble() >= faultRate)
        {
            return false;
        }

        var losesRequest = random.Next(2) == 0 && next.Api != ApiKey.LeaveGroup;
        next.Connection.LosesAnswer |= !losesRequest;
        return losesRequest;
    }

    private (ApiKey Api, string Text) Describe(Connection connection, byte[] frame)
    {
        var reader = new ProtocolReader(frame.AsMemory(sizeof(int)));
        var header = ProtocolFrames.ReadRequestHeader(ref reader);
        connection.Asked[header.CorrelationId] = (header.ApiKey, header.Version);
        var request = ApiCatalog.CreateRequest(header.ApiKey);
        request.Read(ref reader, header.Version);
        return (header.ApiKey, $"{connection.Client} asks {header.ApiKey} {topics(request)}".TrimEnd());
    }

    /// <summary>With its error, where an answer has one as a whole.</summary>
    private static (ApiKey Api, string Text) DescribeAnswer(Connection connection, byte[] frame)
    {
        connection.Asked.Remove(BinaryPrimitives.ReadInt32BigEndian(frame.AsSpan(sizeof(int))), out var asked);
        var answer = ApiCatalog.CreateResponse(asked.Api);
        if (answer is not IErrorResponse failing || asked.Api == ApiKey.ApiVersions)
        {
            return (asked.Api, $"{connection.Client} hears {asked.Api}");
        }

        var reader = new ProtocolReader(frame.AsMemory(sizeof(int)));
        ProtocolFrames.ReadResponseHeader(ref reader, asked.Api, asked.Version);
        answer.Read(ref reader, asked.Version);
        return (asked.Api, $"{connection.Client} hears {asked.Api}{(failing.ErrorCode == ErrorCode.None ? "" : $" {failing.ErrorCode}")}");
    }

    /// <summary>Something that waits to come through.</summary>
    /// <param name="Frame">Null for the end of the connection.</param>
    /// <param name="Api">Null for the end, too.</param>
    private sealed record Waiting(Connection Connection, bool IsRequest, byte[]? Frame, ApiKey? Api, string Text)
    {
        public void Leave() => (IsRequest ? Connection.ToNode : Connection.ToClient).Remove(this);

        public void Deliver() => (IsRequest ? Connection.Requests : Connection.Answers).Deliver(Frame);
    }

    private sealed class Connection
    {
        private readonly SeededNetwork network;

        public Connection(string client, SeededNetwork network)
        {
            (Client, this.network) = (client, network);
            Requests = new FramePipe(frame => Add(isRequest: true, frame));
            Answers = new FramePipe(frame => Add(isRequest: false, frame));
        }

        public string Client { get; }

        public FramePipe Requests { get; }

        public FramePipe Answers { get; }

        public List<Waiting> ToNode { get; } = [];

        public List<Waiting> ToClient { get; } = [];

        /// <summary>By their correlation ids, the requests without an answer.</summary>
        public Dictionary<int, (ApiKey Api, short Version)> Asked { get; } = [];

        public bool LosesAnswer { get; set; }

        public int Ends { get; set; }

        /// <summary>Whether the client waits for answers of several APIs.</summary>
        public bool IsShared => Asked.Values.Select(static one => one.Api).Union(ToClient.Select(static one => one.Api).OfType<ApiKey>()).Skip(1).Any();

        public bool HasSomething => ToNode.Count > 0 || ToClient.Count > 0;

        /// <summary>
        /// What may come through next. Requests that wait together were sent by parts of the client that do not wait for each other, and which was first is chance: only those of one API keep their order. Answers do too,
        /// and the end comes last.
        /// </summary>
        public IEnumerable<Waiting> Heads => ToNode.Where(static one => one.Frame is not null).DistinctBy(static one => one.Api)
            .Concat(ToNode.Take(1).Where(static one => one.Frame is null))
            .Concat(ToClient.Take(1));

        public void End()
        {
            Requests.Deliver(null);
            Answers.Deliver(null);
        }

        private void Add(bool isRequest, byte[]? frame)
        {
            lock (network.gate)
            {
                var (api, text) = (frame, isRequest) switch
                {
                    (null, true) => (default(ApiKey?), $"{Client} ends a connection"),
                    (null, false) => (null, $"the node ends a connection of {Client}"),
                    (_, true) => network.Describe(this, frame),
                    _ => DescribeAnswer(this, frame),
                };
                (isRequest ? ToNode : ToClient).Add(new Waiting(this, isRequest, frame, api, text));
                Monitor.PulseAll(network.gate);
            }
        }
    }
}
