using System.Diagnostics;
using System.Text.Json;

namespace ActorBroker.Connectors.Tests.Matrix;

/// <summary>Reads files with DuckDB, which skips row groups by their statistics.</summary>
internal static class DuckDb
{
    private const string Script = """
        import duckdb, json, sys
        db = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
        def run(query):
            try:
                return " ".join(str(row[0]) for row in db.execute(query).fetchall())
            except duckdb.Error as error:
                return str(error).splitlines()[0]
        json.dump([run(query) for query in json.load(sys.stdin)], sys.stdout)
        """;

    /// <summary>Returns the first column of each query's rows, separated by spaces, or its error.</summary>
    public static async Task<string[]> QueryAsync(IEnumerable<KeyValuePair<string, byte[]>> files, params IEnumerable<string> queries)
    {
        var directory = Scratch.Create("duckdb-");
        foreach (var (path, content) in files)
        {
            var file = new FileInfo(Path.Combine(directory.FullName, path));
            file.Directory!.Create();
            await File.WriteAllBytesAsync(file.FullName, content);
        }

        var servers = Environment.GetEnvironmentVariable("CONNECTOR_SERVERS") ?? "/var/tmp/actorbroker-servers";
        using var python = Process.Start(new ProcessStartInfo($"{servers}/python-duckdb/bin/python", ["-c", Script])
        {
            WorkingDirectory = directory.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        await python.StandardInput.WriteAsync(JsonSerializer.Serialize(queries));
        python.StandardInput.Close();
        var results = JsonSerializer.Deserialize<string[]>(await python.StandardOutput.ReadToEndAsync())!;
        directory.Delete(recursive: true);
        return results;
    }
}
