namespace ActorBroker.FaultHarness;

/// <summary>The library of tests/Harness/faults.c, which gives a process slow syncs or a shifted wall clock.</summary>
internal static class FaultLibrary
{
    /// <summary>Compiles the library if the row has not done so yet, and returns the variables that load it with a control file.</summary>
    public static string[] Variables(Run run, string controlFile)
    {
        var library = Path.Combine(run.Work, "faults.so");
        if (!File.Exists(library))
        {
            CommandLine.Execute("cc", "-shared", "-fPIC", "-O1", "-o", library, "tests/Harness/faults.c", "-ldl");
        }

        return [$"LD_PRELOAD={library}", $"FAULTS_FILE={controlFile}"];
    }

    /// <summary>Sets the wall clock to that of the machine plus an offset, and clears the other faults.</summary>
    public static void SetClock(string controlFile, TimeSpan offset) => Write(controlFile, [0, (long)offset.TotalMilliseconds, 0, 0]);

    /// <summary>Delays each sync, or with a negative delay blocks them.</summary>
    public static void SetSyncDelay(string controlFile, long delayMs) => Write(controlFile, [delayMs]);

    private static void Write(string controlFile, long[] fields)
    {
        using var file = new BinaryWriter(new FileStream(controlFile, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite));
        Array.ForEach(fields, file.Write);
    }
}
