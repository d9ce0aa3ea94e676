using System.Runtime.InteropServices;
using ActorBroker.FaultHarness;
using ActorBroker.Membership;
using ActorBroker.Membership.Bootstrap;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;

// A member of a cluster with a singleton, sharded entities and clients of both, which logs what happens to them.
// It accepts the arguments that deploy/local-cluster gives a broker. Like a broker, it joins again after a removal.

// The transport's guard lets nodes look up only the actor names that brokers use.
const string SingletonName = "controller";

var options = args[1..].Chunk(2).ToLookup(static option => option[0], static option => option[1]);
var settings = options["--set"].Select(static setting => setting.Split('=', 2))
    .ToDictionary(static pair => pair[0], static pair => pair[1]);
var id = settings["node.id"];
var self = new NodeId(int.Parse(id));
var addresses = Array.ConvertAll(settings["controller.quorum.voters"].Split(','), static voter => voter.Split('@')[1]);
List<VoterOptions> voters = [.. addresses.Select(static (address, index) => new VoterOptions(new(index + 1), HostPort.TryParse(address)!))];
var listener = settings["cluster.listener"].Split(':');
var config = ConfigurationFactory.ParseString($$"""
    akka {
      actor.provider = cluster
      stdout-loglevel = WARNING
      log-dead-letters = off
      remote.dot-netty.tcp { hostname = "{{listener[0]}}", port = {{listener[1]}} }
      remote.use-passive-connections = off
      cluster.roles = [controller, node-{{id}}]
      cluster.downing-provider-class = "ActorBroker.Membership.Downing.PromptDowningProvider, ActorBroker.Membership"
      cluster.failure-detector.implementation-class = "ActorBroker.Membership.PromptFailureDetector, ActorBroker.Membership"
    }
    actorbroker.membership.voters = ["{{string.Join("\", \"", addresses)}}"]
    faults.probe-interval = 20ms
    {{string.Join('\n', options["--set"].Where(static setting => setting.Split('.')[0] is "akka" or "actorbroker" or "faults"))}}
    """).WithFallback(ConfigurationFactory.ParseString(File.ReadAllText(options["--config"].Single())));

// Akka.NET's own handler shuts the system down. The process must not exit before it has logged that.
using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, static signal => signal.Cancel = true);
for (var isTerminating = false; !isTerminating;)
{
    Events.Emit("started");
    var system = NodeSystem.Create(self, config);
    OwnStart.Begin(system);
    system.ActorOf(Props.Create(() => new MembershipReporter()), "membership");
    StartClients(system);
    system.ActorOf(Props.Create(() => new BootstrapActor(self, voters, new MembershipOptions(), TimeProvider.System)), BootstrapActor.Name);
    await system.WhenTerminated;
    isTerminating = CoordinatedShutdown.Get(system).ShutdownReason is CoordinatedShutdown.ClrExitReason;
    Events.Emit("terminated", isTerminating ? "on a signal" : "because the cluster removed this node");
}

void StartClients(ActorSystem system)
{
    var interval = config.GetTimeSpan("faults.probe-interval");
    var singleton = Props.Create(() => new Singleton(id));
    system.ActorOf(
        ClusterSingletonManager.Props(singleton, PoisonPill.Instance, ClusterSingletonManagerSettings.Create(system)), SingletonName);
    var proxy = system.ActorOf(
        ClusterSingletonProxy.Props($"/user/{SingletonName}", ClusterSingletonProxySettings.Create(system)), "proxy");

    // Like a broker, the node tolerates longer pauses of the others until it has reached the controller.
    Probe.Start(system, proxy, "answer", interval, _ => "who", () => OwnStart.End(system));

    var entities = config.GetInt("faults.entities");
    var region = ClusterSharding.Get(system).Start(
        "counter", name => Props.Create(() => new Counter(name, id)), ClusterShardingSettings.Create(system), new CounterExtractor(10));
    Probe.Start(system, region, "counted", interval, turn => $"entity-{turn % entities}");
}

/// <summary>Writes the lines that the harness reads from the node's log.</summary>
internal static class Events
{
    public static void Emit(string kind, params ReadOnlySpan<string> words) =>
        Console.WriteLine($"event {SharedClock.NowUs} {kind} {string.Join(' ', words)}");
}
