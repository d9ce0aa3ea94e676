using System.Globalization;
using ClientSimulation;

var (first, seeds, repeats, printTrace) = (1, 100, 1, false);
var client = Path.Combine(AppContext.BaseDirectory, "ActorBroker.Client.dll");
var concurrency = 8 * Environment.ProcessorCount;
foreach (var option in args.Where(argument => argument != "--services").Chunk(2))
{
    switch (option)
    {
        case ["--seeds", var text] when TryParse(text, out seeds):
            break;
        case ["--first", var text] when TryParse(text, out first):
            break;
        case ["--repeat", var text] when TryParse(text, out repeats):
            break;
        case ["--concurrency", var text] when args.Contains("--services") && TryParse(text, out concurrency):
            break;
        case ["--seed", var text] when TryParse(text, out first):
            (seeds, printTrace) = (1, true);
            break;
        case ["--client", var path] when !args.Contains("--services") && File.Exists(path):
            client = path;
            break;
        default:
            Console.Error.WriteLine(
                $"Invalid option '{string.Join(' ', option)}'. Use --seeds N, --first SEED, --repeat N, --seed SEED, and either "
                + "--client FILE or --services [--concurrency N].");
            return 2;
    }
}

int[] selected = [.. Enumerable.Range(first, seeds).SelectMany(seed => Enumerable.Repeat(seed, repeats))];
if (args.Contains("--services"))
{
    return await ServiceSeedRunner.RunAsync(selected, printTrace, concurrency);
}

// A second copy of this assembly does the work, because it binds to the client that runs in virtual time.
var runner = new VirtualTimeLoadContext(client).LoadFromAssemblyPath(typeof(SeedRunner).Assembly.Location);
var run = runner.GetType(typeof(SeedRunner).FullName!)!.GetMethod(nameof(SeedRunner.Run))!;
return run.CreateDelegate<Func<int[], bool, int>>()(selected, printTrace);

static bool TryParse(string text, out int value) =>
    int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out value) && value > 0;
