using ActorBroker.Connect;

namespace ActorBroker.Connectors.Files;

internal enum FileCleanup
{
    None,
    Delete,
    Move,
}

/// <summary>The settings that all directory sources share. Their names are those of the Spool Dir connectors.</summary>
internal abstract class DirectoryOptions(FileCleanup cleanup)
{
    public const string InputPathName = "input.path";
    public const string PatternName = "input.file.pattern";
    public const string FinishedPathName = "finished.path";
    public const string ErrorPathName = "error.path";

    [Setting(InputPathName, "The directory with the files.", Importance = SettingImportance.High)]
    public required string InputPath { get; init; }

    [Setting("topic", "The topic for the rows.", Importance = SettingImportance.High)]
    public required string Topic { get; init; }

    [Setting(PatternName, "A regular expression for whole file names. By default, hidden and temporary files are left out.")]
    public string? Pattern { get; init; }

    [Setting("file.minimum.age.ms", "How long a file must be unchanged before it is read.", Min = 0)]
    public TimeSpan MinAge { get; init; } = TimeSpan.FromSeconds(5);

    [Setting("cleanup.policy", "What happens to a file when all its records are delivered.")]
    public FileCleanup Cleanup { get; init; } = cleanup;

    [Setting(FinishedPathName, "The directory to which cleanup.policy=move moves files.")]
    public string? FinishedPath { get; init; }

    [Setting(ErrorPathName, "The directory to which skipped files are moved. Without it, they stay.")]
    public string? ErrorPath { get; init; }

    [Setting("halt.on.error", "Whether a bad file fails the task, unless errors.tolerance is all. Otherwise the file is skipped.")]
    public bool HaltsOnError { get; init; } = true;

    [Setting("batch.size", "The maximum number of rows in a batch.", Min = 1, Importance = SettingImportance.Low)]
    public int BatchSize { get; init; } = 1000;

    [Setting("empty.poll.wait.ms", "The time between two listings of the directory.", Min = 1, Importance = SettingImportance.Low)]
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMilliseconds(500);
}
