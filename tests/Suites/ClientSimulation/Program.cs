using System.Globalization;
using ClientSimulation;

var (first, seeds, repeats, printTrace) = (1, 100, 1, false);
var client = Path.Combine(AppContext.BaseDirectory, "ActorBroker.Client.dll");
foreach (var option in args.Chunk(2))
{
    switch (option)
    {
        case ["--seeds", var text] when TryParse(text, out seeds):
            break;
        case ["--first", var text] when TryParse(text, out first):
            break;
        case ["--repeat", var text] when TryParse(text, out repeats):
            break;
        case ["--seed", var text] when TryParse(text, out first):
            (seeds, printTrace) = (1, true);
            break;
        case ["--client", var path] when File.Exists(path):
            client = path;
            break;
        default:
            Console.Error.WriteLine(
                $"Invalid option '{string.Join(' ', option)}'. Use --seeds N, --first SEED, --repeat N, --seed SEED or --client FILE.");
            return 2;
    }
}

// A second copy of this assembly does the work, because it binds to the client that runs in virtual time.
var runner = new VirtualTimeLoadContext(client).LoadFromAssemblyPath(typeof(SeedRunner).Assembly.Location);
var run = runner.GetType(typeof(SeedRunner).FullName!)!.GetMethod(nameof(SeedRunner.Run))!;
return run.CreateDelegate<Func<int[], bool, int>>()(
    [.. Enumerable.Range(first, seeds).SelectMany(seed => Enumerable.Repeat(seed, repeats))], printTrace);

static bool TryParse(string text, out int value) =>
    int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out value) && value > 0;
