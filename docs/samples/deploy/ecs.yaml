Parameters:
  Cluster: { Type: String }
  Image: { Type: String }
  KeyArn: { Type: String }
  ExecutionRoleArn: { Type: String }
  ListenerArn: { Type: String }
  FileSystem: { Type: String }
  Vpc: { Type: "AWS::EC2::VPC::Id" }
  Subnets: { Type: "List<AWS::EC2::Subnet::Id>" }
  Group: { Type: "AWS::EC2::SecurityGroup::Id" }
Resources:
  Task:
    Type: AWS::ECS::TaskDefinition
    Properties:
      RequiresCompatibilities: [FARGATE]
      NetworkMode: awsvpc
      Cpu: "512"
      Memory: "1024"
      ExecutionRoleArn: { Ref: ExecutionRoleArn }
      ContainerDefinitions:
        - Name: web
          Image: { Ref: Image }
          PortMappings: [{ ContainerPort: 8080 }]
          Secrets: [{ Name: GOSSIP_KEY, ValueFrom: { Ref: KeyArn } }]
          Environment: [{ Name: Gossip__Registry, Value: /data/gossip }, { Name: Gossip__DistributedCache__SaveTime, Value: 40s }]
          MountPoints: [{ SourceVolume: data, ContainerPath: /data }]
          StopTimeout: 40
          LogConfiguration:
            LogDriver: awslogs
            Options: { awslogs-group: { Ref: Log }, awslogs-region: { Ref: "AWS::Region" }, awslogs-stream-prefix: web }
      Volumes:
        - Name: data
          EFSVolumeConfiguration:
            FilesystemId: { Ref: FileSystem }
            TransitEncryption: ENABLED
            AuthorizationConfig: { AccessPointId: { Ref: Folder } }
  Log:
    Type: AWS::Logs::LogGroup
  Folder:
    Type: AWS::EFS::AccessPoint
    Properties:
      FileSystemId: { Ref: FileSystem }
      RootDirectory:
        Path: /shop
        CreationInfo: { OwnerUid: "1654", OwnerGid: "1654", Permissions: "700" }
  Service:
    Type: AWS::ECS::Service
    DependsOn: [Route, Tcp, Udp]
    Properties:
      Cluster: { Ref: Cluster }
      TaskDefinition: { Ref: Task }
      LaunchType: FARGATE
      DesiredCount: 3
      DeploymentConfiguration: { MinimumHealthyPercent: 100, MaximumPercent: 200 }
      HealthCheckGracePeriodSeconds: 300
      LoadBalancers: [{ TargetGroupArn: { Ref: Targets }, ContainerName: web, ContainerPort: 8080 }]
      NetworkConfiguration:
        AwsvpcConfiguration: { Subnets: { Ref: Subnets }, SecurityGroups: [{ Ref: Group }] }
  Targets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { Ref: Vpc }
      TargetType: ip
      Protocol: HTTP
      Port: 8080
      HealthCheckPath: /health
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 4
      UnhealthyThresholdCount: 10
      TargetGroupAttributes: [{ Key: deregistration_delay.timeout_seconds, Value: "10" }]
  Route:
    Type: AWS::ElasticLoadBalancingV2::ListenerRule
    Properties:
      ListenerArn: { Ref: ListenerArn }
      Priority: 100
      Conditions: [{ Field: path-pattern, Values: ["/*"] }]
      Actions: [{ Type: forward, TargetGroupArn: { Ref: Targets } }]
  Tcp:
    Type: AWS::EC2::SecurityGroupIngress
    Properties: { GroupId: { Ref: Group }, SourceSecurityGroupId: { Ref: Group }, IpProtocol: tcp, FromPort: 7946, ToPort: 7946 }
  Udp:
    Type: AWS::EC2::SecurityGroupIngress
    Properties: { GroupId: { Ref: Group }, SourceSecurityGroupId: { Ref: Group }, IpProtocol: udp, FromPort: 7946, ToPort: 7946 }
