using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Model.Options;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.SBR;
using Akka.Configuration;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership.Downing;

/// <summary>
/// The downing provider of brokers (<c>akka.cluster.downing-provider-class</c>): <see cref="PromptDowning"/>.
/// Akka.NET's split brain resolver does not run, because it stops a minority and both ends of a cut link. Only its
/// settings <c>stable-after</c> and <c>down-removal-margin</c> apply.
/// </summary>
public sealed class PromptDowningProvider : IDowningProvider
{
    private const string VotersPath = "actorbroker.membership.voters";
    private const string AnswerTimeoutPath = "actorbroker.membership.answer-timeout-ms";
    private const string RemovalTimeoutPath = "actorbroker.membership.removal-timeout-ms";

    /// <summary>The part of the resolver's stable-after that a side with the majority waits: it acts first, and needs no time for the others to see the same.</summary>
    private const double Earlier = 0.2;

    private readonly SplitBrainResolverProvider resolver;
    private readonly ActorSystem system;
    private readonly AkkaCluster cluster;

    public PromptDowningProvider(ActorSystem system, AkkaCluster cluster)
    {
        this.system = system;
        this.cluster = cluster;
        resolver = new SplitBrainResolverProvider(system, cluster);
    }

    public TimeSpan DownRemovalMargin => resolver.DownRemovalMargin;

    public Props DowningActorProps
    {
        get
        {
            var config = system.Settings.Config;
            List<Address> voters = [.. config.GetStringList(VotersPath).Select(AddressOf)];
            var stableAfter = Earlier * config.GetTimeSpan("akka.cluster.split-brain-resolver.stable-after");
            var rule = new RemovalRule(
                TimeSpan.FromMilliseconds(config.GetInt(RemovalTimeoutPath, new MembershipOptions().RemovalTimeoutMs)),
                TimeSpan.FromMilliseconds(config.GetInt(AnswerTimeoutPath, new MembershipOptions().AnswerTimeoutMs)));
            var probeLimit = AddressProbe.LimitOf(system);
            return ActorProps.Of(
                () => new PromptDowningActor(new PromptDowning(voters, stableAfter), probeLimit, rule, TimeProvider.System));
        }
    }

    /// <summary>Chooses this provider, and the failure detector that it needs; to be added to the actor system's settings.</summary>
    /// <param name="voters">Where the voters are reached, under the addresses that they have in the cluster.</param>
    public static Config ConfigOf(IEnumerable<HostPort> voters, MembershipOptions membership) => ConfigurationFactory.ParseString($$"""
        akka.cluster.downing-provider-class = "{{NameOf(typeof(PromptDowningProvider))}}"
        akka.cluster.failure-detector.implementation-class = "{{NameOf(typeof(PromptFailureDetector))}}"
        {{AddressProbe.ConnectTimeoutPath}} = {{membership.ConnectTimeoutMs}}
        {{AnswerTimeoutPath}} = {{membership.AnswerTimeoutMs}}
        {{RemovalTimeoutPath}} = {{membership.RemovalTimeoutMs}}
        {{VotersPath}} = [{{string.Join(", ", voters.Select(voter => $"\"{voter}\""))}}]
        """);

    /// <summary>Returns the same settings for a node's options, including <c>cluster.prompt-downing</c>.</summary>
    internal static Config ConfigOf(ClusterOptions options) => ConfigOf(options.Voters.Select(voter => voter.Address), options.Membership)
        .WithFallback(ConfigurationFactory.ParseString($"{AddressProbe.TrustRefusalsPath} = {(options.PromptDowning ? "on" : "off")}"));

    private static string NameOf(Type type) => $"{type.FullName}, {type.Assembly.GetName().Name}";

    private Address AddressOf(string voter) => HostPort.TryParse(voter) is { } at
        ? cluster.SelfAddress.PeerAt(at)
        : throw new ConfigurationException($"{VotersPath}: '{voter}' is not host:port");
}
