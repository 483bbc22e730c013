namespace Gossip.TestSupport;

/// <summary>What an instance uses outside its process. The table in DependencyTableTests needs a row for each.</summary>
internal enum Dependency
{
    KeyFolder,
    SnapshotFolder,
    MapFile,
    PeerFile,
    FolderRegistry,
    DatabaseRegistry,
    KubernetesRegistry,
    BackingStore,
    Dns,
    CertificateFiles,
}

/// <summary>What a <see cref="Dependency"/> can do. That table needs a column for each.</summary>
internal enum DependencyFault
{
    Throws,
    Hangs,
    RefusesWrites,
    ComesBackEmpty,

    /// <summary>Every call takes long, and works.</summary>
    IsSlow,

    /// <summary>One call does not return, while later ones would.</summary>
    OneCallHangs,
}
