using System.Net;
using ActorBroker.Client;
using ActorBroker.Configuration;
using ActorBroker.Model.Options;
using ActorBroker.Node;
using ActorBroker.Services;
using ActorBroker.Tests.Cluster;
using k8s;
using k8s.Models;

namespace ActorBroker.Tests.Deploy;

/// <summary>The cluster that the plain manifest's settings create, on loopback. tests/Suites/Helm/pods uses real pods.</summary>
public sealed class KubernetesClusterTests
{
    private const string MinInSync = "min.insync.replicas";

    private static readonly List<object> Objects =
        KubernetesYaml.LoadAllFromString(File.ReadAllText(Path.Combine(Checkout.Root, "deploy", "kubernetes", "actorbroker.yaml")));

    private static V1StatefulSet StatefulSet => Objects.OfType<V1StatefulSet>().Single();

    [Fact]
    public void A_fourth_pod_has_a_cluster_address_of_its_own()
    {
        Assert.Equal(new HostPort("actorbroker-3.actorbroker", 9093), OptionsOf(3).Cluster.Advertised);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_that_is_not_a_voter_joins_as_a_broker_only()
    {
        await using var cluster = new ThreeNodes();
        await cluster.InitializeAsync();
        var ports = FreePorts.Some(2);
        var options = OptionsLoader.Load(new SettingSources
        {
            DataDir = cluster.DirectoryOf(4),
            Listeners = [$"127.0.0.1:{ports[0]}"],
            Sets = ["node.id=4", $"cluster.voters={cluster.Voters}", $"cluster.listener=127.0.0.1:{ports[1]}"],
        }).Options;
        await using var fourth = await BrokerNode.StartAsync(options);
        await fourth.Ready.WaitAsync(Eventually.Deadline);

        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = $"127.0.0.1:{ports[0]}" });
        Assert.Equal(4, (await admin.DescribeClusterAsync()).Brokers.Count);
        Assert.NotEmpty(Directory.GetDirectories(cluster.DirectoryOf(1), "__cluster_metadata*"));
        Assert.Empty(Directory.GetDirectories(cluster.DirectoryOf(4), "__cluster_metadata*"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_new_cluster_needs_two_in_sync_replicas_and_accepts_writes_to_a_single_replica()
    {
        var ports = FreePorts.Some(3);
        await using var cluster = new ThreeNodes
        {
            Settings = TopicSettings(),
            SettingsOf = id => [$"metrics.listener=127.0.0.1:{ports[id - 1]}"],
        };
        await cluster.InitializeAsync();
        var leaders = await cluster.CreateSpreadTopic("single");
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = cluster.Bootstrap, Acks = Acks.All });

        var stored = await producer.ProduceAsync(new ProducerRecord("single", "key", "value")).WaitAsync(Eventually.Deadline);

        Assert.Equal("2", await MinInSyncOfAsync(cluster, "single"));
        using var http = new HttpClient();
        var metrics = await http.GetStringAsync(new Uri($"http://127.0.0.1:{ports[leaders[stored.Partition.Partition] - 1]}/metrics"));
        Assert.Contains("\nkafka_server_replicamanager_underminisrpartitioncount 0\n", metrics);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_existing_cluster_keeps_its_min_insync_replicas()
    {
        // This default is that of a cluster from before 1.0.0.
        string[] settings = ["first-min-insync-replicas=1"];
        await using var cluster = new ThreeNodes { SettingsOf = _ => settings };
        await cluster.InitializeAsync();
        await cluster.CreateSpreadTopic("existing");

        settings = TopicSettings();
        await cluster.StopAsync(3);
        await cluster.StartAsync(3);

        Assert.Equal("1", await MinInSyncOfAsync(cluster, "existing"));
    }

    [Fact]
    public void The_HTTP_Service_reaches_ports_that_listen_beyond_loopback()
    {
        var options = OptionsOf(0);
        var service = Objects.OfType<V1Service>().Single(static service => service.Metadata.Name == "actorbroker-http");
        HostPort?[] listeners =
            [options.Console.Listener, options.Registry.Listener, options.Rest.Listener, options.Connect.Listener, options.Sql.Listener];

        Assert.Equal(
            service.Spec.Ports.Select(static port => $"{IPAddress.Any}:{port.Port}").Order(),
            listeners.Select(listener => $"{ConsoleListener.Restrict(listener!, options)}").Order());
        Assert.Equal("ClusterIP", service.Spec.Type);
        Assert.Contains("actorbroker-http.shop.svc", options.Console.Hosts);
    }

    [Fact]
    public void The_pods_meet_the_restricted_security_level()
    {
        var pod = StatefulSet.Spec.Template.Spec;
        var container = Assert.Single(pod.Containers).SecurityContext;

        Assert.Equal(("RuntimeDefault", true), (pod.SecurityContext.SeccompProfile.Type, pod.SecurityContext.RunAsNonRoot));
        Assert.False(container.AllowPrivilegeEscalation);
        Assert.Equal(["ALL"], container.Capabilities.Drop);
    }

    /// <summary>Kubernetes rejects a change to these fields, and an installed cluster derived its id from the voters.</summary>
    [Fact]
    public void An_installation_of_an_earlier_release_upgrades_in_place()
    {
        var spec = StatefulSet.Spec;
        var claim = Assert.Single(spec.VolumeClaimTemplates);

        Assert.Equal(("actorbroker", "actorbroker", "Parallel"), (StatefulSet.Metadata.Name, spec.ServiceName, spec.PodManagementPolicy));
        Assert.Equal(new KeyValuePair<string, string>("app.kubernetes.io/name", "actorbroker"), Assert.Single(spec.Selector.MatchLabels));
        Assert.Equal(
            """{"metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"100Gi"}}}}""",
            KubernetesJson.Serialize(claim));
        Assert.Equal(
            ["0@actorbroker-0.actorbroker:9093", "1@actorbroker-1.actorbroker:9093", "2@actorbroker-2.actorbroker:9093"],
            OptionsOf(0).Cluster.Voters.Select(static voter => $"{voter.Id}@{voter.Address}"));
        var required = spec.Template.Spec.Containers[0].Env.Select(static variable => variable.ValueFrom?.SecretKeyRef)
            .Where(static key => key is { Optional: not true });
        Assert.Equal(["actorbroker/cookie"], required.Select(static key => $"{key!.Name}/{key.Key}"));
    }

    private static string[] TopicSettings() =>
    [
        $"first-min-insync-replicas={OptionsOf(0).FirstMinInSyncReplicas}",
        .. OptionsOf(0).Topics.Defaults.Where(static one => one.Key == MinInSync).Select(static one => $"{one.Key}={one.Value}"),
    ];

    private static async Task<string?> MinInSyncOfAsync(ThreeNodes cluster, string topic)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = cluster.AddressOf(3) });
        string? value = null;
        await Eventually.Holds(async () =>
        {
            var described = await admin.DescribeConfigsAsync([ConfigResource.Topic(topic)], [MinInSync]);
            return (value = described[0].Entries.SingleOrDefault()?.Value) is not null;
        });
        return value;
    }

    private static BrokerOptions OptionsOf(int pod)
    {
        var environment = StatefulSet.Spec.Template.Spec.Containers[0].Env.Where(static variable => variable.Value is not null)
            .ToDictionary(
                static variable => variable.Name,
                variable => variable.Value.Replace("$(POD_NAME)", $"actorbroker-{pod}").Replace("$(POD_NAMESPACE)", "shop"));
        environment["ACTORBROKER__NODE__ID"] = $"{pod}";
        var file = Path.Combine(Checkout.Root, "hocon", "cluster.conf");
        return OptionsLoader.Load(new SettingSources { Environment = environment, ConfigFile = file }).Options;
    }
}
