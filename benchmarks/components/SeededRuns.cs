using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Benchmarks;

/// <summary>The part <c>seeds</c> of the verb <c>testing</c>: runs a test with one seed again and again, and counts the different traces; and between those runs other seeds, twice each.</summary>
internal static class SeededRuns
{
    private const int Seed = 7;
    private const int Records = 4;
    private const int Processes = 4;

    /// <summary>Has several processes run a part each: a run waits most of the time until nothing goes on in its own.</summary>
    /// <returns>0 when all traces are the same.</returns>
    public static int Run(int runs)
    {
        var began = Stopwatch.GetTimestamp();
        var parts = Enumerable.Range(0, Processes).Select(part => Task.Run(() => RunElsewhere((runs / Processes) + (part < runs % Processes ? 1 : 0)))).ToArray();
        var traces = parts.SelectMany(static part => part.Result).GroupBy(static trace => trace.Hash, static trace => trace.Runs).ToList();
        var done = traces.Sum(static trace => trace.Sum());
        Console.WriteLine($"{done} runs with one seed gave {traces.Count} different {(traces.Count == 1 ? "trace" : "traces")}, {Stopwatch.GetElapsedTime(began).TotalMilliseconds / done:0} ms for each run");
        return traces.Count == 1 && done == runs ? 0 : 1;
    }

    /// <summary>Runs in this process; prints a line for each trace, its hash and how often it came with a tab between them.</summary>
    public static int RunPart(int runs)
    {
        var traces = new Dictionary<string, int>();
        for (var run = 0; run < runs; run++)
        {
            var trace = SeededRun.RunAsync(ShopAsync, Seed, faultRate: 0.1).Result;
            var text = string.Join('\n', trace);
            if (traces.Count > 0 && !traces.ContainsKey(text))
            {
                ShowDifference(traces.Keys.First().Split('\n'), trace);
            }

            traces[text] = traces.GetValueOrDefault(text) + 1;
            if (run % 5 == 0 && !IsRepeated(Random.Shared.Next()))
            {
                return 1;
            }
        }

        foreach (var (text, count) in traces)
        {
            Console.WriteLine($"{Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)))}\t{count}");
        }

        return 0;
    }

    private static bool IsRepeated(int seed)
    {
        var (first, second) = (SeededRun.RunAsync(ShopAsync, seed, faultRate: 0.2).Result, SeededRun.RunAsync(ShopAsync, seed, faultRate: 0.2).Result);
        if (first.SequenceEqual(second))
        {
            return true;
        }

        Console.Write($"seed {seed}, ");
        ShowDifference(first, second);
        return false;
    }

    private static List<(string Hash, int Runs)> RunElsewhere(int runs)
    {
        var found = new List<(string, int)>();
        using var process = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, ["testing", "seeds", $"{runs}"]) { RedirectStandardOutput = true })!;
        while (process.StandardOutput.ReadLine() is { } line)
        {
            if (line.Split('\t') is [var hash, var count])
            {
                found.Add((hash, int.Parse(count, CultureInfo.InvariantCulture)));
            }
            else
            {
                Console.WriteLine(line);
            }
        }

        process.WaitForExit();
        return found;
    }

    private static void ShowDifference(IReadOnlyList<string> first, IReadOnlyList<string> other)
    {
        var at = first.Zip(other).TakeWhile(static pair => pair.First == pair.Second).Count();
        Console.WriteLine($"line {at + 1}: '{first.ElementAtOrDefault(at)}' and '{other.ElementAtOrDefault(at)}' after '{first.ElementAtOrDefault(at - 1)}'");
    }

    /// <summary>A producer and one with transactions at the same time, then a group that reads what they wrote.</summary>
    private static async Task ShopAsync(SeededRun run)
    {
        (await run.Kafka.Admin.CreateTopicsAsync([new NewTopic("orders", 2)]).ConfigureAwait(false))[0].ThrowIfFailed();
        var (plain, payments) = (run.Producer("plain"), run.Producer("payments", "payments"));
        await Task.WhenAll(ProduceAsync(plain), PayAsync(payments)).ConfigureAwait(false);
        await plain.DisposeAsync().ConfigureAwait(false);
        await payments.DisposeAsync().ConfigureAwait(false);
        var reader = run.Consumer("reader", "readers", readCommitted: true);
        await reader.SubscribeAsync("orders").ConfigureAwait(false);
        for (var record = 0; record < 2 * Records; record++)
        {
            await reader.ConsumeAsync().ConfigureAwait(false);
        }

        await reader.CommitAsync().ConfigureAwait(false);
        await reader.DisposeAsync().ConfigureAwait(false);
    }

    private static async Task ProduceAsync(KafkaProducer producer)
    {
        for (var i = 0; i < Records; i++)
        {
            await producer.ProduceAsync(new ProducerRecord("orders", $"{i}", "plain")).ConfigureAwait(false);
        }
    }

    private static async Task PayAsync(KafkaProducer producer)
    {
        await producer.InitTransactionsAsync().ConfigureAwait(false);
        for (var i = 0; i < Records; i += 2)
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(new ProducerRecord("orders", $"{i}", "paid")).ConfigureAwait(false);
            await producer.ProduceAsync(new ProducerRecord("orders", $"{i + 1}", "paid")).ConfigureAwait(false);
            await producer.CommitTransactionAsync().ConfigureAwait(false);
        }
    }
}
