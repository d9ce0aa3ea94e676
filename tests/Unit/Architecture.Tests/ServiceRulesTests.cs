using System.Text.RegularExpressions;

namespace Architecture.Tests;

/// <summary>Services get their clock and their HTTP clients from the runtime. See docs/internals/services.md.</summary>
public sealed partial class ServiceRulesTests
{
    /// <summary>Entry points outside a node, which have no clock to inherit. They may name only <c>TimeProvider.System</c>.</summary>
    private static readonly string[] ChooseTheClock =
    [
        "ExternalNode.cs", "StandaloneWorker.cs", "SqlLimits.cs",
        "SharedAccessKeys.cs", // Azure's SDKs sign tokens by the real clock, so advancing a test's clock would lock them out.
    ];

    private static readonly string[] CreateHttpClients =
    [
        "OutboundHttp.cs", "PluginContext.cs", // The factory, and its wrapper for plug-ins.
        "S3Connection.cs", "IdentityProvider.cs", // They wrap the factory's handler.
        "RequestForwarder.cs", // It dials the cluster's channels, never an address.

        // Outside the services, the operator or the local user chooses the URL.
        "BundleCommand.cs", "IssuerKeys.cs", "OAuthTokenEndpoint.cs", "OtlpClientMetrics.cs", "PeerQueryClient.cs",
        "ServiceHttpClient.cs", "ActorBrokerAzureExtensions.cs",
    ];

    [Fact]
    public void Services_do_not_use_the_real_clock() => AssertNone(
        from file in SourceFile.Rooms
        where file.Project.Split('/')[1] is "Services" or "Messaging" or "Hosting"
        from use in RealClockUses(file.Code)
        where !(use == "TimeProvider.System" && ChooseTheClock.Contains(Path.GetFileName(file.Path)))
        select $"{file.Path}: {use}");

    [Fact]
    public void Http_clients_come_from_the_factory() => AssertNone(
        from file in SourceFile.Rooms
        where !CreateHttpClients.Contains(Path.GetFileName(file.Path))
        from use in HttpClientCreation().Matches(file.Code)
        select $"{file.Path}: {use.Value}");

    [Theory]
    [InlineData("var now = DateTimeOffset.UtcNow;", true)]
    [InlineData("var now = Environment.TickCount64;", true)]
    [InlineData("var time = Clocks.System.Waits;", true)]
    [InlineData("await Task.Delay(Max(a, b), stopping);", true)]
    [InlineData("await Task.Delay(time.GetElapsedTime(since), stopping);", true)]
    [InlineData("await Task.Delay(Max(a, b), context.Time, stopping);", false)]
    [InlineData("await Task.Delay(Timeout.Infinite, stopping);", false)]
    [InlineData("await task.WaitAsync(limit, cancellation);", true)]
    [InlineData("await task.WaitAsync(StopTimeout);", true)]
    [InlineData("await task.WaitAsync(timeout.Token);", false)]
    [InlineData("using var timer = new PeriodicTimer(Interval);", true)]
    [InlineData("private readonly CancellationTokenSource source = new(limit);", true)]
    [InlineData("var a = CancellationTokenSource.CreateLinkedTokenSource(b); a.CancelAfter(1);", true)]
    [InlineData("var a = time.Timeout(2, b); a.CancelAfter(1);", false)]
    public void The_clock_rule_tells_the_real_clock_from_a_provider(string code, bool isRejected) =>
        Assert.Equal(isRejected, RealClockUses(code).Any());

    [Theory]
    [InlineData("var a = new HttpClient { Timeout = b };", true)]
    [InlineData("private readonly HttpClient http = new();", true)]
    [InlineData("SocketsHttpHandler Create() => new() { UseProxy = false };", true)]
    [InlineData("var a = new HttpMessageInvoker(outbound.CreateHandler());", false)]
    public void The_http_rule_finds_each_way_to_create_a_client(string code, bool isRejected) =>
        Assert.Equal(isRejected, HttpClientCreation().IsMatch(code));

    /// <summary>Unlike <c>Assert.Empty</c>, this shows every violation in full.</summary>
    private static void AssertNone(IEnumerable<string> violations) => Assert.False(violations.Any(), string.Join('\n', violations));

    private static IEnumerable<string> RealClockUses(string code)
    {
        var waits = from call in Wait().Matches(code)
                    let arguments = call.Groups["argument"].Captures.Select(static argument => argument.Value.Trim()).ToList()
                    where arguments is not ([] or ["Timeout.Infinite" or "Timeout.InfiniteTimeSpan", ..])
                    where !arguments.Skip(1).Any(Provider().IsMatch)
                    let mayBeToken = call.Value.StartsWith(".WaitAsync", StringComparison.Ordinal) && arguments.Count == 1
                    where !mayBeToken || Duration().IsMatch(arguments[0])
                    select call.Value;

        // CancelAfter uses the clock with which its source was created.
        var cancellations = from call in CancelAfter().Matches(code)
                            where !Regex.IsMatch(code, $@"\b{call.Groups[1].Value} = [\w.!?]+\.Timeout\(")
                            select call.Value;
        return RealClock().Matches(code).Select(static use => use.Value).Concat(waits).Concat(cancellations);
    }

    [GeneratedRegex(@"\b(DateTime(Offset)?\.(UtcNow|Now|Today)|Environment\.TickCount(64)?|Stopwatch"
        + @"|(TimeProvider|Clocks)\.System|Thread\.Sleep|Timer)\b")]
    private static partial Regex RealClock();

    /// <summary>A call that waits, with its arguments split at the commas outside parentheses.</summary>
    [GeneratedRegex(@"(Task\.Delay|\.WaitAsync|new (PeriodicTimer|CancellationTokenSource)|(PeriodicTimer|CancellationTokenSource)\?? \w+ = new)"
        + @"\(((?<argument>(?>[^(),]+|\((?<open>)|\)(?<-open>)|(?(open),|(?!)))+)(?(open)(?!)),?)*\)")]
    private static partial Regex Wait();

    [GeneratedRegex(@"\b([Tt]ime|[Cc]lock)$")]
    private static partial Regex Provider();

    [GeneratedRegex(@"(?i)TimeSpan|(timeout|delay|interval|patience|limit|ms)$")]
    private static partial Regex Duration();

    [GeneratedRegex(@"(\w+)[?!]?\.CancelAfter\(")]
    private static partial Regex CancelAfter();

    [GeneratedRegex(@"\bnew (HttpClient|HttpClientHandler|SocketsHttpHandler)\b"
        + @"|\b(HttpClient|HttpClientHandler|SocketsHttpHandler)\?? \w+(\([^)]*\))? =>?\s+new\(")]
    private static partial Regex HttpClientCreation();
}
