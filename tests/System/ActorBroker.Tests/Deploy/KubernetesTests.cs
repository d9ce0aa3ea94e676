using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Configuration;
using ActorBroker.Tests.Cli;
using ActorBroker.Tests.Hosting;
using k8s;
using k8s.Models;

namespace ActorBroker.Tests.Deploy;

/// <summary>What <c>deploy/kubernetes</c> relies on.</summary>
public sealed partial class KubernetesTests
{
    private static readonly string Manifest = File.ReadAllText(Path.Combine(Checkout.Root, "deploy", "kubernetes", "actorbroker.yaml"));

    /// <summary>By the types of Kubernetes' own client, which refuse a field that there is not, or that stands elsewhere.</summary>
    [Fact]
    public void The_manifests_are_of_Kubernetes_schema_and_name_each_other()
    {
        var parts = KubernetesYaml.LoadAllFromString(Manifest, strict: true);

        var set = Assert.Single(parts.OfType<V1StatefulSet>());
        var labels = set.Spec.Template.Metadata.Labels;
        Assert.Equal(labels, set.Spec.Selector.MatchLabels);
        Assert.Equal(labels, Assert.Single(parts.OfType<V1PodDisruptionBudget>()).Spec.Selector.MatchLabels);
        var services = parts.OfType<V1Service>().ToList();
        Assert.Contains(set.Spec.ServiceName, services.Select(static service => service.Metadata.Name));
        var container = Assert.Single(set.Spec.Template.Spec.Containers);
        Assert.All(services, service =>
        {
            Assert.Equal(labels, service.Spec.Selector);
            Assert.Subset(container.Ports.Select(static port => port.ContainerPort).ToHashSet(), service.Spec.Ports.Select(static port => port.Port).ToHashSet());
        });
        var volumes = set.Spec.Template.Spec.Volumes.Select(static volume => volume.Name).Concat(set.Spec.VolumeClaimTemplates.Select(static claim => claim.Metadata.Name));
        Assert.Equal(volumes.Order(), container.VolumeMounts.Select(static mount => mount.Name).Order());
    }

    /// <summary>With the file that the image has and the environment of the first pod.</summary>
    [Fact]
    public void The_settings_of_the_pods_are_ones_that_there_are()
    {
        var container = KubernetesYaml.LoadAllFromString(Manifest).OfType<V1StatefulSet>().Single().Spec.Template.Spec.Containers[0];
        var environment = container.Env.Where(static variable => variable.Name.StartsWith("ACTORBROKER__", StringComparison.Ordinal))
            .ToDictionary(static variable => variable.Name, static variable => variable.Value?.Replace("$(POD_NAME)", "actorbroker-0").Replace("$(POD_NAMESPACE)", "default") ?? (variable.Name.EndsWith("ID", StringComparison.Ordinal) ? "0" : "a cookie"));
        Assert.Equal("/etc/actorbroker/cluster.conf", container.Args[2]);

        var loaded = OptionsLoader.Load(new SettingSources { Environment = environment, ConfigFile = Path.Combine(Checkout.Root, "hocon", "cluster.conf"), DataDir = "/var/lib/actorbroker" });

        Assert.Empty(loaded.Warnings);
        Assert.Equal(3, loaded.Options.Cluster.Voters.Count);
    }

    [Fact]
    public async Task A_node_that_waits_for_a_majority_is_alive()
    {
        var probe = Liveness().Match(Manifest);
        Assert.True(probe.Success);
        await using var node = new LoggedNode();
        string[] command = [.. JsonSerializer.Deserialize<string[]>(probe.Groups[1].Value)!.Skip(1).Select(word => word == "/var/lib/actorbroker" ? node.Directory : word)];
        var ports = FreePorts.Some(3);
        var voters = string.Join(',', ports.Select((port, i) => $"{i + 1}@127.0.0.1:{port}"));

        Assert.Equal(1, (await CommandRun.Of(command)).ExitCode);
        node.Start("node.id=1", $"controller.quorum.voters={voters}");
        await node.Says("still looking for the cluster");

        var run = await CommandRun.Of(command);
        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Contains("State: Starting", run.Out, StringComparison.Ordinal);
    }

    [GeneratedRegex(@"livenessProbe:\s+exec:\s+command: (\[.*\])")]
    private static partial Regex Liveness();
}
