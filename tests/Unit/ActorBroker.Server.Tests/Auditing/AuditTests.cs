using System.Net;
using System.Text;
using System.Text.Json;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Auditing;
using ActorBroker.Server.Tests.Access;
using ActorBroker.Server.Tests.Network;

namespace ActorBroker.Server.Tests.Auditing;

public sealed class AuditTests : IDisposable
{
    private static readonly AuditedClient Client = new(Principal.Anonymous, IPAddress.Loopback, "PLAINTEXT", "test", ApiKey.Produce);

    private readonly DirectoryInfo directory = Scratch.Create("audit-");
    private readonly RecordedLog log = new();
    private readonly ManualTime time = new();

    private string Path => System.IO.Path.Combine(directory.FullName, "audit.jsonl");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task A_refusal_is_told_once_and_its_repetitions_are_counted()
    {
        await using (var stream = Stream(new AuditFile(Path, long.MaxValue)))
        {
            var auditor = new Auditor(log, new ListedRights(), new AuditTrail(new NodeId(1), [stream]), time);
            for (var i = 0; i < 5; i++)
            {
                auditor.Refused(Client, AclOperation.Write, Resource.Topic("orders"));
            }

            auditor.Sweep();
            Assert.Single(log.Lines);

            time.Advance(RefusalCounter.Window);
            auditor.Sweep();
        }

        Assert.Contains("was denied Write on Topic orders 4 more times within 60 s", log.Lines[1]);
        Assert.Equal([("refusal", "orders", 1), ("refusal", "orders", 4)], Read().Select(static line => (Text(line, "event"), Text(line, "resource"), line.GetProperty("count").GetInt32())));
    }

    [Fact]
    public void Ever_new_refusals_take_bounded_memory()
    {
        var auditor = new Auditor(log, new ListedRights(), null, time);

        for (var i = 0; i < RefusalCounter.MostKinds + 100; i++)
        {
            auditor.Refused(Client, AclOperation.Write, Resource.Topic($"t{i}"));
        }

        auditor.Sweep(isLast: true);
        Assert.Equal(RefusalCounter.MostKinds + 1, log.Lines.Count);
        Assert.Contains("100 further authorization denials of other kinds", log.Lines[^1]);
    }

    [Fact]
    public async Task Long_names_are_not_remembered_whole()
    {
        var name = new string('x', 1_000_000);
        var target = new HeldTarget();
        target.Release();
        await using var stream = Stream(target);
        var auditor = new Auditor(log, new ListedRights(), new AuditTrail(new NodeId(1), [stream]), time);

        auditor.Refused(Client with { ClientId = name }, AclOperation.Write, Resource.Topic(name));
        auditor.Refused(Client, AclOperation.Write, Resource.Topic(name));
        auditor.Answered(Client, new CreateTopicsRequest(), new CreateTopicsResponse { Topics = [new() { Name = name, ErrorCode = ErrorCode.InvalidTopicException }] });
        auditor.Sweep(isLast: true);

        await Eventually.Holds(() => target.Lines.Count == 3, "all is told");
        Assert.All(target.Lines, static line => Assert.InRange(line.Length, 1, 2_000));
    }

    [Fact]
    public async Task Changes_are_told_without_secrets()
    {
        var request = new AlterUserScramCredentialsRequest { Upsertions = [new() { Name = "alice", Mechanism = 1, Iterations = 4096, SaltedPassword = "hidden"u8.ToArray() }] };
        var response = new AlterUserScramCredentialsResponse { Results = [new() { User = "alice" }] };
        var settings = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 4, ResourceName = "1", Configs = [new() { Name = "ssl.key.password", Value = "hidden" }] }] };

        await using (var stream = Stream(new AuditFile(Path, long.MaxValue)))
        {
            var auditor = new Auditor(log, null, new AuditTrail(new NodeId(1), [stream]), time);
            Assert.True(auditor.Follows(ApiKey.AlterUserScramCredentials));
            Assert.False(auditor.Follows(ApiKey.Produce));
            auditor.Answered(Client, request, response);
            auditor.Answered(Client, settings, new IncrementalAlterConfigsResponse { Responses = [new() { ResourceType = 4, ResourceName = "1" }] });
        }

        Assert.Equal([("user alice", "password set"), ("settings of broker 1", "ssl.key.password set")], Read().Select(static line => (Text(line, "resource"), Text(line, "details"))));
        Assert.DoesNotContain("hidden", await File.ReadAllTextAsync(Path));
    }

    [Fact]
    public async Task A_target_that_takes_nothing_holds_nobody_up_and_learns_what_it_lacks()
    {
        var target = new HeldTarget();
        await using var stream = Stream(target, capacity: 10);
        stream.Write("first"u8.ToArray());
        await target.Asked;

        for (var i = 0; i < 25; i++)
        {
            stream.Write("line"u8.ToArray());
        }

        Assert.Equal(15, stream.Dropped);
        target.Release();
        await Eventually.Holds(() => target.Lines.Count == 12, "the rest arrives");
        Assert.Contains("\"event\":\"dropped\",\"count\":15", target.Lines[1]);
    }

    [Fact]
    public async Task A_full_file_makes_way()
    {
        await using (var stream = Stream(new AuditFile(Path, 10)))
        {
            stream.Write("0123456789"u8.ToArray());
            await Eventually.Holds(() => File.Exists(Path + ".1"), "the file is renamed");
            stream.Write("next"u8.ToArray());
        }

        Assert.Equal(("0123456789\n", "next\n"), (await File.ReadAllTextAsync(Path + ".1"), await File.ReadAllTextAsync(Path)));
    }

    private static string? Text(JsonElement line, string name) => line.GetProperty(name).GetString();

    private AuditStream Stream(IAuditTarget target, int capacity = 100) => new(target, new NodeId(1), capacity, log, TimeProvider.System);

    private IEnumerable<JsonElement> Read() => File.ReadLines(Path).Select(static line => JsonDocument.Parse(line).RootElement);

    /// <summary>Keeps who writes until the test lets it go.</summary>
    private sealed class HeldTarget : IAuditTarget
    {
        private readonly TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Lock gate = new();
        private readonly List<string> lines = [];

        public string Name => "the test";

        public Task Asked => asked.Task;

        public IReadOnlyList<string> Lines
        {
            get
            {
                lock (gate)
                {
                    return [.. lines];
                }
            }
        }

        public void Release() => released.SetResult();

        public async Task<string?> WriteAsync(IReadOnlyList<byte[]> written)
        {
            asked.TrySetResult();
            await released.Task;
            lock (gate)
            {
                lines.AddRange(written.Select(Encoding.UTF8.GetString));
            }

            return null;
        }
    }
}
