using ActorBroker.Client;

namespace ActorBroker.Upgrade.Services;

/// <summary>A user's max_partitions, which is reached only as long as the cluster remembers each topic's creator.</summary>
internal sealed class KeptLimits(ServiceClient client, string program) : IKeptService
{
    public string Name => "limits";

    public async Task CreateAsync()
    {
        client.Run(program, "quotas", "--user", "limited", "--set", "max_partitions=1");
        await TryCreateAsync("limited-first");
    }

    public Task WriteAsync(int round) => Task.CompletedTask;

    public async Task<IEnumerable<string>> ReadAsync() => [await TryCreateAsync("limited-first"), await TryCreateAsync("limited-second")];

    public IEnumerable<string> Expect(int rounds) => ["TopicAlreadyExists", "PolicyViolation"];

    private async Task<string> TryCreateAsync(string name)
    {
        await using var admin = client.CreateAdmin();
        var topic = new NewTopic(name, 1, 1) { Configs = new Dictionary<string, string?> { ["actorbroker.creator"] = "limited" } };
        return $"{(await admin.CreateTopicsAsync([topic]))[0].Error}";
    }
}
