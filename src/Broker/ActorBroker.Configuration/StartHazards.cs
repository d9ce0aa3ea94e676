using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Finds where a node would keep less data, or admit more clients, than the files of another product intend.</summary>
internal static class StartHazards
{
    public static List<(string What, string Advice)> Find(
        SettingsDocument document, BrokerOptions options, SettingSources sources, ImageEnvironment? image)
    {
        var hazards = document.Security.Finish(() => !sources.IsCompletedByCaller && StoredIdentity.Find(options) is null);
        if (image is not null && options.Storage.DataDirs is [var data, ..] all
            && new ImageVolumes(image).FindUnused(all) is [_, ..] unused)
        {
            hazards.Add((
                $"the data in {data} is lost with the container, and the volume at {string.Join(", ", unused)} is not used for it",
                $"Mount a volume at {data}, and copy the data into it while the node is stopped"));
        }

        return hazards;
    }
}
