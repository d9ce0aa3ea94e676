using System.Diagnostics;
using System.Net;
using ActorBroker.Metadata;
using ActorBroker.Model.Options;
using ActorBroker.Server.Access;

namespace ActorBroker.Benchmarks;

/// <summary>What a decision of the authorizer costs with few and with many ACLs: one that was made before, as nearly all are, and a new one.</summary>
internal static class AuthorizerBenchmark
{
    private const int Rounds = 7;
    private const int Known = 2_000_000;
    private const int New = 20_000;

    private static readonly IPAddress Host = IPAddress.Parse("10.1.2.3");

    public static int Run()
    {
        foreach (var count in new[] { 1, 1_000, 100_000 })
        {
            var start = Stopwatch.GetTimestamp();
            var image = Enumerable.Range(0, count).Aggregate(ClusterImage.Empty, static (image, number) => image.Apply(new AclCreated(Guid.NewGuid(), RuleOf(number))));
            Console.WriteLine($"{count} ACLs, made in {Stopwatch.GetElapsedTime(start).TotalMilliseconds:F0} ms");
            var authorizer = new StandardAuthorizer(new AuthorizerOptions(), () => image.Acls);
            var (user, topic) = (new Principal("User", "user-0"), Resource.Topic("topic-0"));
            Figures.Report("  a decision made before", "ns", Figures.Measure(Rounds, () => Time(Known, _ => authorizer.Allows(user, Host, AclOperation.Write, topic))));
            Figures.Report("  a new decision", "ns", Figures.Measure(Rounds, () => Time(New, number => authorizer.Explain(user, Host, AclOperation.Write, new Resource(ResourceType.Topic, $"topic-{number}")).IsAllowed)));
        }

        return 0;
    }

    /// <summary>Every tenth is about topics whose names begin alike.</summary>
    private static Acl RuleOf(int number) => new(
        ResourceType.Topic, $"topic-{number}", number % 10 == 9 ? AclPatternType.Prefixed : AclPatternType.Literal, $"User:user-{number % 1_000}", Acl.AnyHost, AclOperation.Write, AclPermission.Allow);

    private static double Time(int times, Func<int, bool> decide)
    {
        var start = Stopwatch.GetTimestamp();
        for (var i = 0; i < times; i++)
        {
            decide(i);
        }

        return Stopwatch.GetElapsedTime(start).TotalNanoseconds / times;
    }
}
