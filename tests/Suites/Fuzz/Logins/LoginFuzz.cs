using ActorBroker.Harness;

namespace ActorBroker.Fuzz.Logins;

/// <summary>Tries to get into a running node without a password or a certificate, and checks that nobody does, that others go on, and that neither memory nor log grow with the tries.</summary>
internal static class LoginFuzz
{
    /// <summary>Of the log, whatever the number of frames.</summary>
    private const long MostLogBytes = 4 << 20;

    /// <returns>The exit code.</returns>
    public static int Run(Options options)
    {
        var (frames, seed) = (options.Number("frames", 1_000_000), options.Number("seed", Environment.TickCount & 0xffff));
        var directory = options.Text("dir", "");
        var temporary = directory.Length == 0 ? directory = Directory.CreateTempSubdirectory("fuzz.").FullName : null;
        var port = FreePorts.With([.. Enum.GetValues<Door>().Select(static door => (int)door)]);
        using var doors = new Doors(port);
        var node = new Launcher(
            options.Text("launcher", "deploy/local-cluster"), directory, port, [.. doors.Settings, .. options.Text("set", "").Split(',', StringSplitOptions.RemoveEmptyEntries)]);
        Console.WriteLine($"fuzz     seed {seed}, {frames} frames at the doors of a node, log {node.LogFile}");

        node.Start();
        BrokerCalls.AwaitMetadata(node.Address, TimeSpan.FromSeconds(60));
        var limit = TimeSpan.FromMilliseconds(options.Number("max-answer-ms", 10_000));
        var (watch, logins) = (new Watch(node, limit), new LoginWatch(doors, limit));
        watch.Start();
        var overheard = new List<byte[]>();
        doors.Enter(Door.SaslPlaintext, (int)limit.TotalMilliseconds, overheard);
        logins.Start();
        var corpus = new LoginCorpus(overheard, new Corpus(BrokerCalls.Served(node.Address), new Random(seed)), doors.Stranger());

        var connections = options.Number("connections", 8);
        var attackers = Enumerable.Range(0, connections)
            .Select(i => new LoginAttacker(doors, corpus, (frames / connections) + (i < frames % connections ? 1 : 0), unchecked((seed * 31) + i))).ToList();
        attackers.ForEach(static attacker => attacker.Start());
        attackers.ForEach(static attacker => attacker.Join());
        logins.Stop();
        watch.Stop();

        var report = new CheckReport("fuzz");
        Judge(report, node, watch, logins, attackers, frames, options.Number("max-rss-mib", 512));
        node.Stop();
        if (temporary is not null && report.ExitCode == 0)
        {
            Directory.Delete(temporary, recursive: true);
        }

        report.Close();
        return report.ExitCode;
    }

    private static void Judge(CheckReport report, Launcher node, Watch watch, LoginWatch logins, List<LoginAttacker> attackers, int frames, int limitMiB)
    {
        var sent = attackers.Sum(static attacker => attacker.Sent);
        var entered = attackers.Sum(static attacker => attacker.Entered);
        report.Add("all frames were sent", sent == frames, $"{sent} frames over {attackers.Sum(static attacker => attacker.Connects)} connections, {attackers.Sum(static attacker => attacker.Encrypted)} of them encrypted, {attackers.Sum(static attacker => attacker.Answered)} answers");
        report.Add("nobody gets in", entered == 0, entered == 0 ? "" : $"{entered} times somebody did");
        report.Add("the node stays alive", node.IsAlive, node.IsAlive ? "" : $"process {node.ProcessId} is gone; see {node.LogFile}");
        report.Add("who may log in does", logins.Problems.Count == 0, logins.Problems.Count == 0 ? $"{logins.Logins} logins, the slowest after {logins.SlowestMs} ms" : string.Join("; ", logins.Problems.Take(5)));
        report.Add("others are served all the time", watch.Problems.Count == 0, watch.Problems.Count == 0 ? $"{watch.Answers} answers, the slowest after {watch.SlowestMs} ms" : string.Join("; ", watch.Problems.Take(5)));
        report.Add("its memory is bounded", watch.PeakMiB <= limitMiB, $"at most {watch.PeakMiB:0} MiB resident, {limitMiB} allowed");
        report.Add("no acknowledged record vanishes", watch.Verify(out var verdict), verdict);
        var logBytes = new FileInfo(node.LogFile).Length;
        report.Add("its log is bounded", logBytes <= MostLogBytes, $"{logBytes / 1024} KiB");
        report.Add("nothing in its log is unhandled", BrokerLog.Unhandled(node.LogFile, out var lines), lines);
    }
}
