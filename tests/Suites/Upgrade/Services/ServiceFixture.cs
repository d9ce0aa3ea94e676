using System.Net.NetworkInformation;
using ActorBroker.Harness;
using ActorBroker.Upgrade.Kept;

namespace ActorBroker.Upgrade.Services;

/// <summary>The part of a fixture with three nodes that run every <see cref="IKeptService"/>, and the source of their link.</summary>
internal sealed class ServiceFixture : IDisposable
{
    private const string ClusterName = "services";
    private const string SourceName = "link-source";

    /// <summary>The stored link names this port, so it cannot vary. It is below the range of <see cref="FreePorts"/>.</summary>
    private const int SourcePort = 9792;

    private const string AzureKey = "key-of-the-fixture";
    private const string Owner = "olivia";

    /// <summary>No ACL exists, so the owner's links, connectors, queries and feeds work only with their stored groups.</summary>
    private static readonly string[] OwnerGroupSettings =
    [
        "listeners=SASL_PLAINTEXT://127.0.0.1:{port}", "sasl.enabled-mechanisms=OAUTHBEARER", "super.users=Group:operators;User:azure",
        "sasl.oauthbearer.allow-unsecured-tokens=true", "sasl.oauthbearer.groups-claim=groups",
    ];

    private readonly string program;
    private readonly List<string> settings = [];
    private readonly Nodes nodes;
    private readonly Nodes source;
    private readonly ServiceClient client;
    private readonly ServiceClient sourceClient;
    private readonly KeptStreams streams;
    private readonly List<IKeptService> services;

    private ServiceFixture(string program, string work, Release release)
    {
        this.program = program;
        nodes = new Nodes(Path.Combine(work, $"{release.Name}-{ClusterName}"), 3, Nodes.FreePort())
        {
            Operator = release.HasOwnerGroups ? Credentials.OAuth(work, Owner, "staff", "operators") : Credentials.Anonymous,
        };
        source = new Nodes(Path.Combine(work, $"{release.Name}-{SourceName}"), 1, SourcePort);
        (client, sourceClient) = (new ServiceClient(nodes), new ServiceClient(source));
        streams = new KeptStreams(client, Folder("streams"));
        services =
        [
            new KeptLink(sourceClient, client, program), new KeptTiering(client), new KeptSchemas(client),
            new KeptConnector(client, Folder("files")), new KeptQuery(client), streams,
        ];
        if (release.HasEntities)
        {
            var connection = $"Endpoint=sb://127.0.0.1:{nodes.AmqpPort};SharedAccessKeyName=azure;SharedAccessKey={AzureKey};"
                + "UseDevelopmentEmulator=true";
            settings.AddRange(Nodes.AmqpSetting, $"azure.keys.azure={AzureKey}");
            services.AddRange(new KeptEntities(connection), new KeptHub(client, connection));
            services.AddRange(release.HasCheckpoints ? [new KeptEntityKey(connection)] : []);
        }

        if (release.HasRestores)
        {
            services.Add(new KeptRestore(sourceClient, client, program, Path.Combine(work, "backup")));
            services.Add(new KeptSwitchover(sourceClient, client, program, "promote"));
            services.Add(new KeptSwitchover(sourceClient, client, program, "failover"));
        }

        if (release.HasTenants)
        {
            var keys = Path.Combine(work, "encryption-keys");
            File.WriteAllText(keys, Convert.ToBase64String("the public key of these fixtures"u8));
            settings.Add($"encryption.keys-file={keys}");
            services.Add(new KeptEncryptedBackup(sourceClient, client, program, Path.Combine(Folder("files"), "backup"), keys));
            services.Add(new KeptLimits(client, program));
        }

        if (release.HasOwnerGroups)
        {
            settings.AddRange(OwnerGroupSettings);
            services.AddRange(new KeptFeed(client), new KeptSink(client, Folder("files")));
        }
    }

    /// <summary>Lets the release process the first round, and moves what it stored to <paramref name="kept"/>.</summary>
    public static async Task KeepAsync(string program, string work, Release release, string kept)
    {
        using var fixture = new ServiceFixture(program, work, release);
        await fixture.StartAsync();
        List<string> view = [];
        foreach (var service in fixture.services)
        {
            await service.CreateAsync();
            await service.WriteAsync(1);
            if (await service.FindDifferenceAsync(service.Expect(1)) is { } difference)
            {
                throw new InvalidOperationException($"Failed to prepare the state of '{service.Name}': {difference}");
            }

            view.AddRange((await service.ReadAsync()).Select(line => $"{service.Name}: {line}\n"));
        }

        Keeper.Collect(fixture.nodes, Path.Combine(kept, ClusterName), string.Concat(view));
        Keeper.Collect(fixture.source, Path.Combine(kept, SourceName), "");
    }

    /// <summary>Checks that this build shows all that the release stored, and continues from there.</summary>
    public static async Task CheckAsync(string program, string work, Release release, CheckReport report)
    {
        using var fixture = new ServiceFixture(program, work, release);
        var view = Keeper.Unpack(release, ClusterName, fixture.nodes).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => line.Split(": ", 2)).ToLookup(static parts => parts[0], static parts => parts[1]);
        Keeper.Unpack(release, SourceName, fixture.source);
        await fixture.StartAsync();

        var stored = fixture.services.Where(service => view.Contains(service.Name)).ToList();
        foreach (var service in stored)
        {
            await AddAsync(service, "users see what they saw", view[service.Name]);
        }

        await Task.WhenAll(stored.Select(static service => service.WriteAsync(2)));
        foreach (var service in stored)
        {
            await AddAsync(service, "continues", service.Expect(2));
        }

        if (release.HasOwnerGroups)
        {
            using var outsider = new ServiceClient(fixture.nodes, user: Credentials.OAuth(work, Owner, "staff"));
            var isDenied = await outsider.IsForbiddenAsync("/rest/topics/lines/partitions/0/records?offset=0");
            report.Add($"{release.Name} the services' owner is denied without the group", isDenied, "");
        }

        var streams = fixture.streams;
        report.Add($"{release.Name} streams: uses its local state", streams.RestoredRecords == 0, $"{streams.RestoredRecords} restored");
        streams.DeleteLocalState();
        await streams.WriteAsync(3);
        await AddAsync(streams, "restores its changelog", streams.Expect(3));
        fixture.nodes.Stop();
        fixture.source.Stop();

        async Task AddAsync(IKeptService service, string check, IEnumerable<string> expected)
        {
            var difference = await service.FindDifferenceAsync(expected);
            report.Add($"{release.Name} {service.Name}: {check}", difference is null, difference ?? $"{expected.Count()} lines");
        }
    }

    public void Dispose()
    {
        client.Dispose();
        sourceClient.Dispose();
    }

    private async Task StartAsync()
    {
        string[] common = [.. KeptData.Settings, "log.retention.ms=-1", "auto.create.topics.enable=false"];
        await Nodes.Await($"port {SourcePort} is free", static () => Task.FromResult(IsSourcePortFree()));
        await source.StartAsync(program, [.. common, "console.enabled=false"]);
        await nodes.StartAsync(
            program,
            [
                .. common, Nodes.HttpSetting, "log.retention.check.interval.ms=200", "log.segment.delete.delay.ms=0",
                $"tiering.store={Folder("remote")}", "tiering.task-interval=200ms", $"connect.allowed-paths={Folder("files")}",
                "connect.offset-partitions=1", "connect.status-partitions=1", "connect.offset-flush-interval=200ms", .. settings,
            ]);
    }

    private static bool IsSourcePortFree() =>
        IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().All(static listener => listener.Port != SourcePort);

    private string Folder(string name) => Directory.CreateDirectory(Path.Combine(nodes.Directory, name)).FullName;
}
